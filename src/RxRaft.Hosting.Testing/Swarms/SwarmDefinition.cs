using System.Reactive.Subjects;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Testing;

/// <summary>What a test has told its <see cref="Swarm"/>. It refers to fakes, so it serves for one simulation.</summary>
internal sealed class SwarmDefinition : IDisposable
{
    /// <summary>Sets what only the tests of RxRaft itself can change.</summary>
    public Func<RaftNodeOptions, RaftNodeOptions> CustomizeNode { get; set; } = node => node;

    /// <summary>Whether each rule asks <see cref="CrashBackoffs"/> about its own work. Otherwise a rule may depend on any work.</summary>
    public bool RulesAllowForCrashes { get; set; }

    public ProcessGroup? Nodes { get; set; }

    public List<ProcessGroup> Clients { get; } = [];

    public List<RequestSource> Requests { get; } = [];

    public List<Fault> AddedFaults { get; } = [];

    public List<Fault> RemovedFaults { get; } = [];

    /// <summary>The faults from which the seed chooses.</summary>
    public List<Fault> Faults =>
        [.. (RunWorkload is null ? Testing.Faults.Default : Testing.Faults.OfWorkloads).Except(RemovedFaults), .. AddedFaults];

    public List<Rule> Invariants { get; } = [];

    public List<Rule> CloneInvariants { get; } = [];

    public List<(Rule Rule, TimeSpan Limit)> Goals { get; } = [];

    public List<(Rule Rule, TimeSpan Limit)> PromptGoals { get; } = [];

    public List<Rule> Situations { get; } = [];

    public List<string> AllowedErrors { get; } = [];

    public List<Promise> Promises { get; } = [];

    public Subject<TimeSpan> DataLosses { get; } = new();

    public Action? StopWork { get; set; }

    /// <summary>Runs a state machine without hosts, with a log or none.</summary>
    public Func<Action<string>?, SwarmResult>? RunWorkload { get; set; }

    public Stack<IDisposable> Resources { get; } = [];

    public int ChangeCount { get; set; }

    public void Validate()
    {
        if (Nodes is null && RunWorkload is null)
            throw new InvalidOperationException(
                $"The swarm has no nodes: call {nameof(Swarm.WithNodes)}, or {nameof(Swarm.WithWorkload)} to test only a state machine");
        if (RunWorkload is not null && ChangeCount > 1)
            throw new InvalidOperationException($"{nameof(Swarm.WithWorkload)} has its own nodes and rules: call it alone, "
                + $"or use {nameof(Swarm.WithNodes)} and {nameof(Swarm.WithRequests)} instead");
        if (RunWorkload is not null && AddedFaults.Find(fault => !Testing.Faults.OfWorkloads.Contains(fault)) is { } alien)
            throw new InvalidOperationException($"The fault \"{alien}\" needs {nameof(Swarm.WithNodes)}: remove it");
    }

    public void Dispose()
    {
        while (Resources.TryPop(out var resource)) resource.Dispose();
    }
}

/// <summary>Processes with the same services. Not a record: nodes and clients may have equal values, and are still two groups.</summary>
internal sealed class ProcessGroup(int count, Action<SwarmProcess, IHostApplicationBuilder> register)
{
    public int Count => count;

    public Action<SwarmProcess, IHostApplicationBuilder> Register => register;

    public static ProcessGroup Create(int count, Action<SwarmProcess, IHostApplicationBuilder> register)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        ArgumentNullException.ThrowIfNull(register);
        return new(count, register);
    }
}

/// <summary>One call of <see cref="Swarm.WithRequests"/>.</summary>
internal sealed record RequestSource(Func<IServiceProvider, Task> Send, Func<SwarmProcess, bool> IsTarget);
