using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading.Channels;
using RxRaft.Coordination;
using RxRaft.Hosting;

namespace RxRaft.Verification.Service;

/// <summary>A voter, or a replica with hosted services that were written to start once, and know nothing of RxRaft.</summary>
internal static class Singletons
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);
    private static readonly ManualResetEvent Never = new(initialState: false);

    public static WebApplication Build(WebApplicationBuilder builder)
    {
        var section = builder.Configuration.GetSection("Raft");
        builder.Services.AddHealthChecks();
        if (section["Id"] is null) AddServices(builder.Services.AddRaftClient(section), builder.Configuration);
        else builder.Services.AddRaft(section).AddWorkers();

        var app = builder.Build();
        app.MapGet("/is-leader", () => app.Services.GetRequiredService<IRaftNode>().Status.Role is NodeRole.Leader);
        app.MapPost("/obstruct", ObstructExit);
        return app;
    }

    private static void AddServices(RaftBuilder cluster, IConfiguration configuration)
    {
        cluster.Services.AddSingleton<Recorder>().AddSingleton<Connection>().AddSingleton(Channel.CreateUnbounded<int>());
        var choice = configuration.GetValue(nameof(OnLeaseLost), OnLeaseLost.Exit);
        cluster.AddSingletonService<Subscriber>(choice, "shop")
            .AddSingletonService<Closer>(choice, "shop")
            .AddSingletonService<Consumer>(choice, "shop")
            .AddSingletonService<Producer>(choice, "shop")
            .AddSingletonService<Mailer>(choice, "shop")
            .AddSingletonService<Drainer>(choice, "shop");       // it stops first, so the others must work until it has drained
    }

    /// <summary>Blocks all that an ordinary exit needs. The request may get no answer.</summary>
    private static void ObstructExit()
    {
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Never.WaitOne();
        ThreadPool.GetMinThreads(out var threads, out var ports);
        ThreadPool.SetMaxThreads(threads, ports);       // each new thread would serve the timers first
        for (var item = 0; item < 10_000; item++) ThreadPool.QueueUserWorkItem(_ => Never.WaitOne());
    }

    private static async Task RepeatAsync(Action work, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Step);
        do work();
        while (await timer.WaitForNextTickAsync(stop));
    }

    /// <summary>Tells another process of each piece of work. A datagram needs neither the thread pool nor an answer.</summary>
    private sealed class Recorder(IConfiguration configuration)
    {
        /// <summary>Never closed, so that work is also seen after the disposal of the host.</summary>
        private static readonly UdpClient Socket = new();

        private readonly IPEndPoint address = IPEndPoint.Parse(configuration["Record"]!);

        public void Write(IHostedService service) =>
            Socket.Send(Encoding.UTF8.GetBytes($"{Environment.ProcessId} {service.GetType().Name}"), address);
    }

    private sealed class Connection(Recorder recorder)
    {
        private volatile bool isClosed;

        public void Close() => isClosed = true;

        public void Send(IHostedService sender)
        {
            if (!isClosed) recorder.Write(sender);
        }
    }

    /// <summary>Never unsubscribes. Like the client of a broker, it has a thread of its own, which ends only with the process.</summary>
    private sealed class Subscriber(Recorder recorder) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            new Thread(Receive) { IsBackground = true }.Start();
            return Task.CompletedTask;
        }

        private void Receive()
        {
            do recorder.Write(this);
            while (!Never.WaitOne(millisecondsTimeout: 10));
        }
    }

    /// <summary>Closes what it has injected, so a second instance in its process would do nothing.</summary>
    private sealed class Closer(Connection connection) : BackgroundService
    {
        public override Task StopAsync(CancellationToken cancellationToken)
        {
            connection.Close();
            return base.StopAsync(cancellationToken);
        }

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => RepeatAsync(() => connection.Send(this), stoppingToken);
    }

    private sealed class Producer(Recorder recorder, Channel<int> items) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => RepeatAsync(Produce, stoppingToken);

        private void Produce()
        {
            recorder.Write(this);
            items.Writer.TryWrite(0);
        }
    }

    private sealed class Consumer(Recorder recorder, Channel<int> items) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await foreach (var _ in items.Reader.ReadAllAsync(stoppingToken)) recorder.Write(this);
        }
    }

    /// <summary>Its constructor throws in a bad release.</summary>
    private sealed class Mailer(Recorder recorder, IConfiguration configuration) : BackgroundService
    {
        private readonly Recorder server =
            configuration["Password"] == "wrong" ? throw new InvalidOperationException("The password is wrong") : recorder;

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => RepeatAsync(() => server.Write(this), stoppingToken);
    }

    /// <summary>Works on during its stop, until that is cancelled.</summary>
    private sealed class Drainer(Recorder recorder, IConfiguration configuration) : BackgroundService
    {
        public override async Task StopAsync(CancellationToken cancellationToken)
        {
            await ExecuteTask!.WaitAsync(configuration.GetValue<TimeSpan>("DrainTime"), cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await base.StopAsync(cancellationToken);
        }

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => RepeatAsync(() => recorder.Write(this), stoppingToken);
    }
}
