using Microsoft.Extensions.Configuration;
using RxRaft.Orleans.Harness;

var settings = new ConfigurationBuilder().AddCommandLine(args).Build();
if (settings["Orleans:Name"] is not null) await SiloProgram.RunAsync(args);
else await Comparison.RunAsync(settings.GetValue("kills", 10), TimeSpan.FromSeconds(settings.GetValue("probe-seconds", 1.0)));
