using System.IO;
using System.Linq;
using System.Threading.Tasks;

namespace RxRaft.Verification.Mistakes;

/// <summary>Work that reads the next open order from a database, and writes its invoice.</summary>
internal static class Pollers
{
    private const string Once = "no order has two invoices", GoesOn = "invoices are written";

    public static readonly Mistake[] WithoutFence =
    [
        new("Leader work has no fence", Once, app => app.AddLeaderWork(new Database(app) { HasFence = app.IsRight }.PollAsync)),
        new("A singleton service has no fence", Once, app => app.AddSingleton(new Database(app) { HasFence = app.IsRight }.PollAsync)),
        new("A nightly job has no fence", Once, app => app.AddNightlyJob(new Database(app) { HasFence = app.IsRight }.RunOnceAsync)),
        new("Work on partitions has no fence", Once, app => app.AddPartitions(new Database(app) { HasFence = app.IsRight }.PollAsync)),
        new("Work under a lock has no fence", Once, app => app.AddLockHolders(new Database(app) { HasFence = app.IsRight }.RunOnceAsync)),
    ];

    public static readonly Mistake[] Others =
    [
        new("Writes are fenced, but a new owner reads before it has stored its token", Once, ReadBeforeClaim),
        new("A `catch` stands around the loop, so one error ends the service", GoesOn, CatchAroundLoop),
    ];

    private static void ReadBeforeClaim(SmallApp app)
    {
        var database = new Database(app);
        app.AddSingleton(call => app.IsRight ? database.PollAsync(call) : call.RepeatAsync(() => database.InvoiceNextAsync(call)));
    }

    private static void CatchAroundLoop(SmallApp app)
    {
        var database = new Database(app);
        app.Swarm.With(new Fault("the database is down", incident =>
        {
            database.IsDown = true;
            incident.OnEnd(() => database.IsDown = false);
        }));
        app.AddSingleton(call => app.IsRight
            ? call.RepeatAsync(() => CatchAsync(database.RunOnceAsync(call)))
            : CatchAsync(database.PollAsync(call)));

        static async Task CatchAsync(Task work)
        {
            try
            {
                await work;
            }
            catch (IOException)
            {
                // A real service would log a warning.
            }
        }
    }

    private sealed class Database
    {
        private readonly SmallApp app;
        private readonly long[] tokens = new long[4], invoiced = new long[4];

        public Database(SmallApp app)
        {
            this.app = app;
            app.ExpectGrowth(GoesOn, invoiced.Sum);
        }

        public bool HasFence { get; init; } = true;

        public bool IsDown { get; set; }

        public async Task PollAsync(Call call)
        {
            await ClaimAsync(call);
            await call.RepeatAsync(() => InvoiceNextAsync(call));
        }

        public async Task RunOnceAsync(Call call)
        {
            await ClaimAsync(call);
            await InvoiceNextAsync(call);
        }

        public async Task InvoiceNextAsync(Call call)
        {
            await app.WaitForNetworkAsync(call);
            var order = invoiced[call.Partition] + 1;

            await app.WaitForNetworkAsync(call);
            Admit(call);
            app.Swarm.Assert(Once, order > invoiced[call.Partition]);
            invoiced[call.Partition] = order;
        }

        private async Task ClaimAsync(Call call)
        {
            if (!HasFence) return;

            await app.WaitForNetworkAsync(call);
            Admit(call);
        }

        private void Admit(Call call)
        {
            if (IsDown) throw new IOException("The database is down");
            if (HasFence && call.Token < tokens[call.Partition]) throw new OldTokenException();

            tokens[call.Partition] = call.Token;
        }
    }
}
