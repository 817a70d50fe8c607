using Workers;

var settings = new ConfigurationBuilder().AddCommandLine(args).Build();
if (settings["Role"] is not { } role) return await ControlPage.RunAsync(settings["Port"] ?? "5200", settings["Postgres"]);

var host = role == "node" ? Hosts.CreateNode(args) : Hosts.CreateWorker(args);

// Only for the demo: the end of the input has the effect of SIGTERM, and leaves no process behind if the parent is killed.
var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
new Thread(() =>
{
    Console.In.ReadToEnd();
    lifetime.StopApplication();
})
{ IsBackground = true }.Start();

await Hosts.RunAsync(host);
return Environment.ExitCode;
