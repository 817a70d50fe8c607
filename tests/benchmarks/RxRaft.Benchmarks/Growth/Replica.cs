using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RxRaft.Hosting;

namespace RxRaft.Benchmarks;

/// <summary>A host in this process that is a remote client. It reads its own log, because only that tells of a lost lease.</summary>
internal sealed class Replica : ILoggerProvider, ILogger
{
    private readonly IHost host;
    private int joins, lostLeases;

    public Replica(WorkerServers servers, Action<RaftBuilder> register)
    {
        var builder = servers.CreateClientBuilder();
        builder.Logging.AddProvider(this);
        register(builder.Services.AddRaftClient(builder.Configuration.GetSection("Raft")));
        host = builder.Build();
    }

    /// <summary>How often one of its members or jobs has joined a group.</summary>
    public int Joins => joins;

    public int LostLeases => lostLeases;

    public T Get<T>() where T : notnull => host.Services.GetRequiredService<T>();

    public Task StartAsync() => host.StartAsync();

    public async Task StopAsync()
    {
        using (host) await host.StopAsync();
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (eventId.Name == "GroupJoined") Interlocked.Increment(ref joins);
        if (eventId.Name != "MemberLeaseLost") return;

        Interlocked.Increment(ref lostLeases);
        Console.Error.WriteLine(formatter(state, exception));
    }

    void IDisposable.Dispose()
    {
    }
}
