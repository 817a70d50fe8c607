using RxRaft.Coordination;
using RxRaft.Releases.Domain;

namespace RxRaft.Releases.Service;

/// <summary>A node if its configuration has <c>Raft:Id</c>, and otherwise a remote client. Stops when its standard input ends.</summary>
internal static class Program
{
    private static Task Main(string[] args)
    {
        var builder = WebApplication.CreateSlimBuilder(args);
        builder.Logging.AddFilter("Microsoft", LogLevel.Warning);
        builder.Logging.AddFilter("RxRaft.Hosting", LogLevel.Warning);      // or each setting and each run of the job gets a line
        builder.Logging.AddFilter("RxRaft.DistributedLock", LogLevel.Warning);
        builder.Logging.AddSimpleConsole(format => (format.SingleLine, format.TimestampFormat) = (true, "HH:mm:ss.fff "));

        var section = builder.Configuration.GetSection("Raft");
        var raft = section["Id"] is null ? builder.Services.AddRaftClient(section) : builder.Services.AddRaft(section).ServeClients();
        AddFeatures(raft);
        if (raft.IsNode) builder.UseRaftEarlyStart();

        // The process listens only on loopback.
        builder.Services.AddAuthorizationBuilder().AddPolicy("operators", policy => policy.RequireAssertion(_ => true));

        var app = builder.Build();
        app.MapOperations();
        if (raft.IsNode) app.MapRaft(new() { OperatorPolicy = "operators" });

        StopAtEndOfInput(app.Lifetime);
        return app.RunAsync();
    }

    private static void AddFeatures(Hosting.RaftBuilder raft)
    {
        var leases = new LeaseOptions { Lifetime = LeaseOperations.LeaseLifetime };
        raft.AddStateMachine(new Shop(), shop =>
        {
            if (raft.IsNode) shop.AddOutbox<Receipt, IdleWork>(state => state.Receipts, key => new MarkSent(key));
        });
        raft.AddStateMachine(new Tickets());
        raft.AddLocks(leases);
        raft.AddWorkers(leases);
        raft.AddJob<IdleWork>(LeaseOperations.JobName, "* * * * * *");
        raft.AddSettings();
        raft.Services.AddSingleton<ShopOperations>();
        raft.Services.AddSingleton<LeaseOperations>();
        raft.Services.AddSingleton<FeedMirror>();
        raft.Services.AddHostedService(services => services.GetRequiredService<FeedMirror>());
    }

    /// <summary>Has the effect of SIGTERM, and leaves no process behind if the parent is killed.</summary>
    private static void StopAtEndOfInput(IHostApplicationLifetime lifetime)
    {
        var thread = new Thread(() =>
        {
            Console.In.ReadToEnd();
            lifetime.StopApplication();
        });
        thread.IsBackground = true;
        thread.Start();
    }
}
