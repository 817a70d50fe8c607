using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Benchmarks;

/// <summary>Three hosts in this process, as the README starts them: TCP, files, and default settings.</summary>
internal sealed class HostedCluster<TState, TCommand, TResult> : HostCluster
{
    private readonly IStateMachine<TState, TCommand, TResult> machine;
    private readonly RaftQuery[] queries;

    public HostedCluster(IStateMachine<TState, TCommand, TResult> machine, params RaftQuery[] queries) : base(count: 3)
    {
        (this.machine, this.queries) = (machine, queries);
        IsDurable = true;
        Options.Clear();
        Options["Cluster"] = "service";
    }

    public RaftNode<TState, TCommand, TResult> Leader => Members.First(node => node.Status.Role is NodeRole.Leader);

    public IEnumerable<RaftNode<TState, TCommand, TResult>> Members => Ids.Select(GetMember);

    /// <summary>Whether the nodes record their inputs.</summary>
    public bool HasJournals { get; init; }

    /// <summary>Starts the nodes, and waits until each of them serves.</summary>
    public override async Task StartAll(params string[] options)
    {
        await base.StartAll(options);
        await ReadEverywhereAsync();
    }

    public override string[] GetNodeArguments(NodeId id, params string[] options) =>
        base.GetNodeArguments(id, HasJournals ? [$"Journal:Directory={GetPath($"journal-{id}")}", .. options] : options);

    public RaftClient<TState, TCommand, TResult> Connect() =>
        RaftClient.Connect(new() { Cluster = "service", Addresses = [.. Ids.Select(GetAddress)] }, machine);

    /// <summary>Returns the total length of a node's files. A running node may delete one at any time.</summary>
    public long GetDiskBytes(RaftNode node) => new DirectoryInfo(GetPath(node.Id)).GetFiles().Sum(file => file.Exists ? file.Length : 0);

    /// <returns>The time from the start of the follower to its first read.</returns>
    public async Task<TimeSpan> RestartFollowerAsync()
    {
        await ReadEverywhereAsync();     // a forced collection may have paused all nodes for longer than the election timeout
        var follower = Leader.Id == S1 ? S2 : S1;
        await ShutDown(follower);
        var clock = Stopwatch.StartNew();
        await Start(follower);
        await GetMember(follower).ReadAsync(_ => 0);
        return clock.Elapsed;
    }

    protected override IHost CreateHost(string[] arguments)
    {
        var builder = ServiceProcess.CreateBuilder(arguments);
        builder.Services.AddRaft(builder.Configuration.GetSection("Raft"), machine).ServeClients(queries);
        return builder.Build();
    }

    private async Task ReadEverywhereAsync() => await Task.WhenAll(Members.Select(node => node.ReadAsync(_ => 0)));

    private RaftNode<TState, TCommand, TResult> GetMember(NodeId id) => GetService<RaftNode<TState, TCommand, TResult>>(id);
}
