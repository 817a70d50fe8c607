using RxRaft.Benchmarks.Native;

var builder = Host.CreateApplicationBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Error).AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
Store.AddNode(builder);
builder.Build().Run();
