using OpenTelemetry.Metrics;
#if StateMachine
using Service._1;
#endif

var builder = WebApplication.CreateSlimBuilder(args);
var section = builder.Configuration.GetSection("Raft");
#if StateMachine
var raft = builder.Services.AddRaft(section).AddStateMachine(new CounterStateMachine()).ServeClients();
#else
var raft = builder.Services.AddRaft(section);
#endif
raft.AddLocks().AddWorkers().AddOperatorServer();

// The server stores the settings of your services, but does not apply them to itself. So they cannot change its logging or metrics.
raft.AddSettings(sections: ["Server"], startTimeout: TimeSpan.FromSeconds(10));

// Anyone can reach the metrics port, so its callers must not be able to exhaust the voter's resources.
builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.MaxConcurrentConnections = 32);
builder.Services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddMeter("RxRaft").AddPrometheusExporter());

var app = builder.Build();
app.MapPrometheusScrapingEndpoint();
var stopping = app.Lifetime.ApplicationStopping;
try
{
    app.Run();
}
catch (OperationCanceledException) when (stopping.IsCancellationRequested)
{
    // The server was stopped while it waited for a quorum. That is not a failure.
}
