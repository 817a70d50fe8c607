using Locks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RxRaft.DistributedLock;

if (args is not [var name, var directory])
{
    await Demonstration.RunAsync();
    return;
}

var builder = Host.CreateApplicationBuilder();
builder.Logging.SetMinimumLevel(LogLevel.Error);
builder.Services.AddRxRaftLocks(options =>
{
    options.Cluster = "jobs";
    options.Name = name;
    options.DataDirectory = Path.Combine(directory, name);
    options.AddVoter(1, "a", "127.0.0.1:7201");
    options.AddVoter(2, "b", "127.0.0.1:7202");
    options.AddVoter(3, "c", "127.0.0.1:7203");
    options.Expiry = TimeSpan.FromSeconds(6);
});
builder.Services.AddHostedService(services => new Jobs(name, services.GetRequiredService<RaftLockProvider>(), new(directory)));

var host = builder.Build();
var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
_ = Task.Run(() =>
{
    Console.In.ReadToEnd();                 // ends with the process that has started this one
    lifetime.StopApplication();
});
await host.RunAsync();
