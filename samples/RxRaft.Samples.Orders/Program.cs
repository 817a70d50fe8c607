using Orders;

var settings = new ConfigurationBuilder().AddCommandLine(args).Build();
var local = new LocalProcesses(settings["Data"] ?? "data", settings.GetValue("Port", 5100), settings["Certificates"]);
var replica = settings.GetValue<int?>("Replica");
if (replica is null && settings["Projection"] is null) return await local.RunAllAsync(args);

using var stop = new CancellationTokenSource();
Console.CancelKeyPress += (_, signal) =>
{
    signal.Cancel = true;
    stop.Cancel();
};
if (settings["StopWithParent"] is not null)
    _ = Console.OpenStandardInput().CopyToAsync(Stream.Null).ContinueWith(_ => stop.Cancel(), TaskScheduler.Default);

try
{
    if (replica is { } id) await OrderService.Create([.. local.GetSettings(id), .. args]).RunAsync(stop.Token);
    else await Projection.RunAsync(local.DatabaseFile, local.RaftAddresses, local.GetTls("client-projection"), stop.Token);
}
catch (OperationCanceledException) when (stop.IsCancellationRequested)
{
    // Ctrl+C, or the process that has started this one has ended.
}

return Environment.ExitCode;
