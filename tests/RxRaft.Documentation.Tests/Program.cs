using Examples;
using Examples.Composing;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RxRaft;
using RxRaft.TestSupport;

// An assembly has only one entry point, and both xunit and WebApplicationFactory start it.
if (!args.Any(argument => argument.StartsWith("--applicationName=", StringComparison.Ordinal)))
    return await TestProgram.RunAsync(args);

// The application of WebApplicationFactoryExamples. Each of these settings alone would spoil a test.
var builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
builder.Configuration.AddCommandLine(
[
    "Raft:IdFromHostName=true", "Raft:Listen=192.0.2.1:7000", "Raft:Peers:2=localhost:1", "Raft:Join=true", "Raft:LeaderPriority=0",
    "Raft:DataDirectory=/dev/null/data", "Raft:Journal:Directory=/dev/null/journal", "Raft:Tls:CertificatePath=missing.pem",
]);
builder.Logging.ClearProviders();
builder.Services.AddRaft(builder.Configuration.GetSection("Raft"))
    .AddStateMachine(new Ledger()).AddStateMachine(new WebApplicationFactoryExamples.Tickets()).ServeClients();
builder.UseRaftEarlyStart();

var app = builder.Build();
app.MapRaft();
app.MapPost("/transfers", (Transfer transfer, IRaftClient<Accounts> ledger) => ledger.ProposeAsync(transfer));
app.Run();
return 0;
