using Locks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RxRaft.DistributedLock;

// The processes listen at three ports in a row. An optional argument gives the first.
if (!ushort.TryParse(args.FirstOrDefault("7201"), out var port) || port is 0 or > ushort.MaxValue - 2)
{
    Console.Error.WriteLine($"'{args[0]}' is no usable port: give the first of three free ports, or no argument");
    return 2;
}

if (args is not [_, var name, var directory])
{
    await Demonstration.RunAsync(port);
    return 0;
}

var builder = Host.CreateApplicationBuilder();
builder.Logging.SetMinimumLevel(LogLevel.Error);
builder.Services.AddRaft(options =>
{
    options.Cluster = "jobs";
    options.Id = (ulong)(name[0] - 'a' + 1);
    options.DataDirectory = Path.Combine(directory, name);
    for (var id = 1; id <= 3; id++) options.Peers[$"{id}"] = $"127.0.0.1:{port + id - 1}";
    options.Listen = options.Peers[$"{options.Id}"];
}).AddLocks(new() { Lifetime = TimeSpan.FromSeconds(6) });
builder.Services.AddHostedService(services => new Jobs(name, services.GetRequiredService<RaftLockProvider>(), new(directory)));

var host = builder.Build();
var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
_ = Task.Run(() =>
{
    Console.In.ReadToEnd();                 // ends with the process that has started this one
    lifetime.StopApplication();
});
await host.RunAsync();
return 0;
