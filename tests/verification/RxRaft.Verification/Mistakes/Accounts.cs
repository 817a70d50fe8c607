using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;

namespace RxRaft.Verification.Mistakes;

/// <summary>Requests that change a replicated state.</summary>
internal static class Accounts
{
    private const string Kept = "no money is lost", Once = "no payment is booked twice";

    public static readonly Mistake[] All =
    [
        new("A transfer is two commands", Kept, TransferInTwoCommands),
        new("A request repeats a command after its timeout, without an idempotency key", Once, RetryWithoutKey),
    ];

    private static void TransferInTwoCommands(SmallApp app)
    {
        var total = 0L;
        app.Swarm.Eventually(Kept, () => total == 0, within: TimeSpan.FromMinutes(3));
        AddRequests(app, async (bank, _) =>
        {
            if (!app.IsRight) await bank.ProposeAsync(new Change(Ada: -1, Bob: 0));
            var balances = await bank.ProposeAsync(new Change(Ada: app.IsRight ? -1 : 0, Bob: 1));
            total = balances.Ada + balances.Bob;
        });
    }

    private static void RetryWithoutKey(SmallApp app)
    {
        var payments = 0;
        AddRequests(app, async (bank, time) =>
        {
            var key = $"payment {++payments}";
            var start = time.GetTimestamp();
            try
            {
                await PayAsync().WaitAsync(TimeSpan.FromSeconds(2), time);
            }
            catch (TimeoutException) when (time.GetElapsedTime(start) < TimeSpan.FromMinutes(1))     // keys expire
            {
                await PayAsync();
            }

            async Task PayAsync()
            {
                var payment = new Change(Ada: 1, Bob: 0);
                var balances = await (app.IsRight ? bank.ProposeAsync(payment, key) : bank.ProposeAsync(payment));
                app.Swarm.Assert(Once, balances.Ada <= payments);
            }
        });
    }

    private static void AddRequests(SmallApp app, Func<IRaftClient<Amounts>, TimeProvider, Task> request) => app.Swarm
        .WithNodes(services => services.AddRaft(_ => { }).AddStateMachine(new Bank()))
        .WithRequests(services =>
            request(services.GetRequiredService<IRaftClient<Amounts>>(), services.GetRequiredService<TimeProvider>()));

    private sealed record Amounts(long Ada, long Bob);

    [RaftCommand("change")]
    private sealed record Change(long Ada, long Bob) : ICommand<Amounts, Amounts>
    {
        public (Amounts, Amounts) Apply(Amounts balances, ApplyContext context)
        {
            var next = new Amounts(balances.Ada + Ada, balances.Bob + Bob);
            return (next, next);
        }
    }

    private sealed class Bank : RaftStateMachine<Amounts>
    {
        public override Amounts InitialState => new(0, 0);
    }
}
