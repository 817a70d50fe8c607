using System.Threading.Tasks;

namespace RxRaft.Verification;

/// <summary>The subcommand <c>orders</c>: runs the <see cref="OrdersScenario"/> with the processes of the sample.</summary>
internal static class OrdersCommand
{
    private const string Description = """
        Runs the sample RxRaft.Samples.Orders under load; the clock of its preferred leader is two hours ahead. While one mail server
        is dead, hands over the leadership by SIGTERM, preference and transfer: no call of another server may be repeated or late,
        and the alarms must be raised.
        Then kills leaders, followers and the projection, and once everything. At the end, compares the mails, the
        server-sent events and the rows of the projection with the state of the cluster. Fails if one is lost, an event is missing
        or repeated, an order expires early or has a wrong time, or a reset has another cause.
        Takes a few minutes. Needs Linux and libfaketime.
        """;

    public static Cli.Command Create()
    {
        var noBuild = CommandOptions.CreateFlag("--no-build", "Use the sample as it was last built in the configuration Release.");
        var command = new Cli.Command("orders", Description) { noBuild };
        command.SetAction(input => DeployCommand.Run("samples/RxRaft.Samples.Orders", build: !input.GetValue(noBuild), RunScenarioAsync));
        return command;
    }

    private static async Task<bool> RunScenarioAsync(string program)
    {
        OrdersAudit audit;
        using (var shop = new ShopProcesses(program) { KeepsFiles = true })
        {
            audit = await new OrdersScenario(shop).RunAsync();
            shop.KeepsFiles = !audit.IsClean;
        }

        foreach (var problem in audit.Problems) Console.WriteLine(problem);
        Console.WriteLine($"{(audit.IsClean ? "" : "FAILED: ")}{audit}");
        return audit.IsClean;
    }
}
