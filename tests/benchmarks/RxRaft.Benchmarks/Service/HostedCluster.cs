using System.Collections.Generic;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Benchmarks;

/// <summary>Three hosts in this process, as the README starts them: TCP, files, and default settings.</summary>
internal sealed class HostedCluster<TState> : HostCluster
{
    private readonly RaftStateMachine<TState> machine;

    public HostedCluster(RaftStateMachine<TState> machine) : base(count: 3)
    {
        this.machine = machine;
        IsDurable = true;
        Options.Clear();
        Options["Cluster"] = "service";
    }

    public RaftNode Leader => Members.First(node => node.Status.Role is NodeRole.Leader);

    public IRaftClient<TState> LeaderClient => Leader.GetClient<TState>();

    public IEnumerable<RaftNode> Members => Ids.Select(GetMember);

    /// <summary>Whether the nodes record their inputs.</summary>
    public bool HasJournals { get; init; }

    /// <summary>Whether one of the nodes keeps a continuous backup in <see cref="BackupDirectory"/>.</summary>
    public bool HasBackup { get; init; }

    public string BackupDirectory => GetPath("backups");

    /// <summary>What nodes run that start from now on; by default the state machine of the first start.</summary>
    public RaftStateMachine<TState>? NextRelease { get; set; }

    /// <summary>Starts the nodes, and waits until each of them serves.</summary>
    public override async Task StartAll(params string[] options)
    {
        await base.StartAll(options);
        await ReadEverywhereAsync();
    }

    public override string[] GetNodeArguments(NodeId id, params string[] options) =>
        base.GetNodeArguments(id, HasJournals ? [$"Journal:Directory={GetPath($"journal-{id}")}", .. options] : options);

    public RaftClient Connect() => RaftClient.Connect(new() { Cluster = "service", Addresses = [.. Ids.Select(GetAddress)] }, machine);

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
        await GetMember(follower).GetClient<TState>().ReadStateAsync();
        return clock.Elapsed;
    }

    protected override IHost CreateHost(string[] arguments)
    {
        var builder = ServiceProcess.CreateBuilder(arguments);
        var raft = builder.Services.AddRaft(builder.Configuration.GetSection("Raft"));
        raft.AddStateMachine(NextRelease ?? machine).ServeClients();
        if (HasBackup) raft.AddContinuousBackup(BackupDirectory);
        return builder.Build();
    }

    private async Task ReadEverywhereAsync() => await Task.WhenAll(Members.Select(node => node.GetClient<TState>().ReadStateAsync()));

    private RaftNode GetMember(NodeId id) => GetService<IServiceProvider>(id).GetNode();
}
