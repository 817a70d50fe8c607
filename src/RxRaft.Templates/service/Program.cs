using RxRaft;
using Service._1;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddRaft(builder.Configuration.GetSection("Raft"))
    .AddStateMachine(new CounterStateMachine())
    .ServeClients();                                // other processes can use it, too
builder.Services.AddHealthChecks().AddRaftReadiness();
#if Aot

// In a native program, endpoints can send and receive only the types that CounterJson lists.
builder.Services.ConfigureHttpJsonOptions(json => json.SerializerOptions.TypeInfoResolverChain.Add(CounterJson.Default));
#endif

var app = builder.Build();
app.UseRaftProblems();                              // answers 503 while the cluster has no quorum
app.MapHealthChecks("/ready");

// HTTP clients repeat a request after a 503. With the same header Idempotency-Key, it counts only once.
app.MapPost("/counters/{name}", (string name, IRaftClient<CounterState> counters, CancellationToken aborted) =>
    counters.ProposeAsync(new Increment(name), aborted)).RequireIdempotencyKey();

app.MapGet("/counters/{name}", (string name, IRaftClient<CounterState> counters, CancellationToken aborted) =>
    counters.ReadAsync(CounterStateMachine.Count.For(name), aborted));

if (app.Environment.IsDevelopment())                // in production, give these an authorization policy
{
    app.MapRaft();
    app.MapRaftDashboard();
}

app.Run();
