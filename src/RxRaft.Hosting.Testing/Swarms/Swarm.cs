using System.Reactive.Linq;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RxRaft.Testing;

/// <summary>
/// A deterministic simulation of a whole application with fault injection, in virtual time. A seed chooses the faults, and the same seed
/// repeats the same simulation.
/// </summary>
/// <remarks>
/// A simulation injects faults for a few minutes: at random times, and at awaits in the application's work. Then a majority of the nodes
/// and some clients are healed, while the others stay unhealthy. Later an operator applies the remedies of the alarms, and finally all
/// faults end. Each seed leaves most kinds of faults out (Groce et al., <i>Swarm Testing</i>, 2012). Only one piece of a simulation's code
/// executes at a time, so fakes need no locks. Several simulations can run in parallel.
/// </remarks>
public sealed class Swarm
{
    private const ulong LongSeedInterval = 64;

    private Site? site;

    private Swarm(ulong seed)
    {
        Seed = seed;
        Random = new SeededRandom(seed ^ 0xA991).Fork();
        IsLong = IsLongSeed(seed);
    }

    /// <summary>The seed of this simulation.</summary>
    public ulong Seed { get; }

    /// <summary>
    /// Whether the simulation continues for one to two hours of virtual time, with repeated faults. Set it before the start.
    /// </summary>
    /// <remarks>By default true for every 64th seed: 63, 127 and so on. It has no effect on <see cref="WithWorkload"/>.</remarks>
    public bool IsLong { get; set; }

    /// <summary>
    /// Whether the simulation skips ahead to distant jobs, timers of state machines, and delays in services. By default true.
    /// </summary>
    /// <remarks>
    /// The requests pause until the application is idle, and then the time up to the deadline passes at once. If the application stays
    /// busy, all wall clocks are set ahead instead. If this property is false, the simulation skips ahead only at its end, to jobs that
    /// fail or have not completed yet. The property has no effect on <see cref="WithWorkload"/>. A job is distant if it is more than 15 s
    /// away. For a timer or a delay, the limit is two minutes.
    /// </remarks>
    public bool ReachesDeadlines { get; set; } = true;

    /// <summary>Random numbers for the application and its fakes. The same seed gives the same numbers.</summary>
    public SeededRandom Random { get; }

    /// <summary>
    /// The virtual time since the start of the simulation. It does not drift, and the time limits of all rules refer to it.
    /// </summary>
    /// <remarks>It leaves out the idle time before distant deadlines: see <see cref="ReachesDeadlines"/>.</remarks>
    public TimeSpan Now => site?.Cluster.ProtocolTime ?? TimeSpan.Zero;

    /// <summary>All nodes and then all clients, running or not. Empty before the simulation starts.</summary>
    public IReadOnlyList<SwarmProcess> Processes => site?.Processes ?? [];

    /// <summary>The faults that have begun so far, oldest first. The list includes faults that have ended.</summary>
    public IReadOnlyList<Incident> Incidents => site?.Incidents ?? [];

    /// <summary>
    /// Emits the time after which commands may be lost: an earlier <see cref="Now"/> at each restore, and zero at a recovery.
    /// </summary>
    public IObservable<TimeSpan> DataLosses => Definition.DataLosses.AsObservable();

    internal SwarmDefinition Definition { get; } = new();

    /// <summary>Runs the simulation of one seed. If it fails, repeats it with fewer faults to find the faults that matter.</summary>
    /// <param name="seed">Any number.</param>
    /// <param name="configure">Describes the application and its rules. Called for each repetition, so create all fakes within it.</param>
    /// <returns>A report of what the simulation has covered.</returns>
    /// <exception cref="SwarmFailedException">A rule is broken. The message has the seed and a short trace.</exception>
    /// <exception cref="InvalidOperationException">
    /// The swarm has no nodes, a registration has no node or client, or <see cref="WithRequests"/> has selected no process.
    /// </exception>
    public static SwarmReport Run(ulong seed, Action<Swarm> configure) => Run([seed], configure);

    /// <summary>
    /// Runs seeds one after another, until one fails. Each situation of <see cref="Sometimes"/> must occur in at least one seed.
    /// </summary>
    /// <param name="seeds">One or more, such as <c>[1, 2, 3]</c>.</param>
    /// <param name="configure">Describes the application and its rules. Called for each simulation, so create all fakes within it.</param>
    /// <returns>A report of what the simulations have covered.</returns>
    /// <exception cref="ArgumentException">There is no seed.</exception>
    /// <exception cref="SwarmFailedException">A rule is broken, or a situation has occurred in no seed.</exception>
    /// <exception cref="InvalidOperationException">As for a single seed.</exception>
    public static SwarmReport Run(IEnumerable<ulong> seeds, Action<Swarm> configure)
    {
        ArgumentNullException.ThrowIfNull(seeds);
        List<SwarmResult> results = [];
        foreach (var seed in seeds)
        {
            var result = Evaluate(seed, configure);
            if (result.Failures is [var first, ..]) throw new SwarmFailedException(result.Explain(first), first);

            results.Add(result);
        }
        if (results is []) throw new ArgumentException("There is no seed: pass some, such as [1, 2, 3]", nameof(seeds));

        var report = new SwarmReport(results);
        if (report.Situations.FirstOrDefault(situation => situation.Value == 0).Key is not { } missing) return report;

        throw new SwarmFailedException(
            $"\"{missing}\" has occurred in no seed. Check that the work can get there, or pass more seeds to one call of Run.\n{report}",
            new() { Kind = RuleKind.Coverage, Rule = missing, At = results[^1].Duration, Detail = "" });
    }

    /// <summary>Runs one seed once, and returns its failures instead of throwing them. Use it to search many seeds.</summary>
    /// <param name="seed">Any number.</param>
    /// <param name="configure">As for <see cref="Run(ulong, Action{Swarm})"/>.</param>
    /// <param name="log">Receives each line of the <see cref="Transcript"/> and of the trace; null for none.</param>
    /// <exception cref="InvalidOperationException">
    /// The swarm has no nodes, a registration has no node or client, or <see cref="WithRequests"/> has selected no process.
    /// </exception>
    public static SwarmResult Evaluate(ulong seed, Action<Swarm> configure, Action<string>? log = null)
    {
        ArgumentNullException.ThrowIfNull(configure);
        if (configure.Method.IsDefined(typeof(AsyncStateMachineAttribute), inherit: false))
            throw new ArgumentException("The function is async, so the test would start before it ends: remove 'async'", nameof(configure));

        return new SwarmCase(seed, configure).Run(log);
    }

    /// <summary>Sets the services of three nodes.</summary>
    /// <inheritdoc cref="WithNodes(int, Action{SwarmProcess, IServiceCollection})"/>
    [OverloadResolutionPriority(1)]
    public Swarm WithNodes(Action<IServiceCollection> register)
    {
        ArgumentNullException.ThrowIfNull(register);
        return WithNodes(builder => register(builder.Services));
    }

    /// <summary>Sets three nodes, whose registration extends the builder of their host. The configuration is empty at first.</summary>
    /// <inheritdoc cref="WithNodes(int, Action{SwarmProcess, IServiceCollection})"/>
    public Swarm WithNodes(Action<IHostApplicationBuilder> register)
    {
        ArgumentNullException.ThrowIfNull(register);
        return WithNodes(3, (_, builder) => register(builder));
    }

    /// <summary>Sets the number and the services of the nodes. Exceptions of services are handled as in production.</summary>
    /// <param name="count">The number of voters, at least 1. A change of members uses one more node.</param>
    /// <param name="register">Must call <c>AddRaft</c>. Called for every start, as in <see cref="SimulatedServices.WithServices"/>.</param>
    /// <exception cref="InvalidOperationException">The nodes were already set.</exception>
    [OverloadResolutionPriority(1)]
    public Swarm WithNodes(int count, Action<SwarmProcess, IServiceCollection> register)
    {
        ArgumentNullException.ThrowIfNull(register);
        return WithNodes(count, (process, builder) => register(process, builder.Services));
    }

    /// <inheritdoc cref="WithNodes(int, Action{SwarmProcess, IServiceCollection})"/>
    public Swarm WithNodes(int count, Action<SwarmProcess, IHostApplicationBuilder> register)
    {
        if (Definition.Nodes is not null)
            throw new InvalidOperationException($"The swarm has nodes already: call {nameof(WithNodes)} only once");

        return Change(() => Definition.Nodes = ProcessGroup.Create(count, register));
    }

    /// <inheritdoc cref="WithClients(int, Action{SwarmProcess, IServiceCollection})"/>
    [OverloadResolutionPriority(1)]
    public Swarm WithClients(int count, Action<IServiceCollection> register)
    {
        ArgumentNullException.ThrowIfNull(register);
        return WithClients(count, builder => register(builder.Services));
    }

    /// <summary>Adds clients whose registration extends the builder of their host. The configuration is empty at first.</summary>
    /// <inheritdoc cref="WithClients(int, Action{SwarmProcess, IServiceCollection})"/>
    public Swarm WithClients(int count, Action<IHostApplicationBuilder> register)
    {
        ArgumentNullException.ThrowIfNull(register);
        return WithClients(count, (_, builder) => register(builder));
    }

    /// <summary>Adds client processes. At least one client from each call of this method is healthy while liveness is checked.</summary>
    /// <param name="count">At least 1.</param>
    /// <param name="register">Must call <c>AddRaftClient</c>. Called for every start.</param>
    [OverloadResolutionPriority(1)]
    public Swarm WithClients(int count, Action<SwarmProcess, IServiceCollection> register)
    {
        ArgumentNullException.ThrowIfNull(register);
        return WithClients(count, (process, builder) => register(process, builder.Services));
    }

    /// <inheritdoc cref="WithClients(int, Action{SwarmProcess, IServiceCollection})"/>
    public Swarm WithClients(int count, Action<SwarmProcess, IHostApplicationBuilder> register) =>
        Change(() => Definition.Clients.Add(ProcessGroup.Create(count, register)));

    /// <summary>Sends a request in each selected process once a second, unless the previous request there is still running.</summary>
    /// <param name="request">Receives a new scope of services. It may throw during faults, but must succeed within 30 s afterwards.</param>
    /// <param name="at">Selects one process or more. By default all clients, or all nodes if there are no clients.</param>
    /// <remarks>
    /// A request may throw during a fault, and for a minute after it. At other times, an exception fails the test at once, unless it is a
    /// <c>RaftRequestException</c> or a cancellation. A failed assertion of your test framework always fails the test. So does a
    /// rejection with <see cref="RejectionCause.UnsupportedFeatureLevel"/>, unless the cluster was restored or recovered before. In
    /// production, such requests would fail for as long as the rollout takes: check <see cref="IRaftClient{TState}.FeatureLevel"/> first.
    /// </remarks>
    public Swarm WithRequests(Func<IServiceProvider, Task> request, Func<SwarmProcess, bool>? at = null)
    {
        ArgumentNullException.ThrowIfNull(request);
        return Change(() => Definition.Requests.Add(new(request, at ?? (process => !process.IsNode || Definition.Clients is []))));
    }

    /// <summary>Tests a state machine without hosts, on clusters of random size and settings. Its results must be linearizable.</summary>
    /// <param name="workload">The state machine and the commands of its clients.</param>
    /// <param name="failureDirectory">Where a failed simulation is saved as a file that the playground can open; null for no file.</param>
    /// <remarks>
    /// Such a simulation is much shorter, has its own rules, and chooses from <see cref="Faults.OfWorkloads"/>. It can be combined only
    /// with <see cref="With"/> and <see cref="Without"/>.
    /// </remarks>
    public Swarm WithWorkload<TState>(Workload<TState> workload, string? failureDirectory = null)
    {
        ArgumentNullException.ThrowIfNull(workload);
        var test = new WorkloadSwarm<TState>(workload) { FailureDirectory = failureDirectory };
        return Change(() => Definition.RunWorkload = log => WorkloadRun.Run(test with { AllowedFaults = Definition.Faults }, Seed, log));
    }

    /// <summary>Adds to the faults that a seed may choose, which are <see cref="Faults.Default"/> at first.</summary>
    /// <param name="faults">Each replaces any existing fault with the same name.</param>
    public Swarm With(params IReadOnlyList<Fault> faults)
    {
        ArgumentNullException.ThrowIfNull(faults);
        foreach (var fault in faults) Without(fault).Definition.AddedFaults.Add(fault);
        return this;
    }

    /// <summary>Removes the faults with these names from those that a seed may choose.</summary>
    public Swarm Without(params IReadOnlyList<Fault> faults)
    {
        ArgumentNullException.ThrowIfNull(faults);
        if (faults.Contains(null)) throw new ArgumentException("A fault is null: remove it", nameof(faults));

        ThrowIfStarted();
        Definition.AddedFaults.RemoveAll(faults.Contains);
        Definition.RemovedFaults.AddRange(faults);
        return this;
    }

    /// <summary>Adds a safety rule, which must hold during all faults.</summary>
    /// <param name="rule">The name of the rule, such as <c>no order has two invoices</c>.</param>
    /// <param name="holds">Called every 0.1 s of virtual time. To catch a shorter violation, use <see cref="Assert"/>.</param>
    /// <param name="describe">Returns details for the report when the rule is broken; null for none.</param>
    public Swarm Always(string rule, Func<bool> holds, Func<string>? describe = null) =>
        Change(() => Definition.Invariants.Add(new(rule, holds, describe)));

    /// <summary>Adds a safety rule that is checked only in a <see cref="Faults.Clone"/>, which has its own fakes.</summary>
    /// <inheritdoc cref="Always"/>
    public Swarm AlwaysInClone(string rule, Func<bool> holds) => Change(() => Definition.CloneInvariants.Add(new(rule, holds)));

    /// <summary>Adds a liveness rule. Once a majority and some clients are healed, it must not be false for longer than a limit.</summary>
    /// <param name="rule">The name of the rule, such as <c>all orders have an invoice</c>.</param>
    /// <param name="holds">Called every 0.1 s of virtual time.</param>
    /// <param name="within">The limit in virtual time, from 0 to an hour.</param>
    /// <param name="describe">Returns details for the report when the rule is broken; null for none.</param>
    public Swarm Eventually(string rule, Func<bool> holds, TimeSpan within, Func<string>? describe = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(within, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(within, TimeSpan.FromHours(1));
        return Change(() => Definition.Goals.Add((new(rule, holds, describe), within)));
    }

    /// <summary>Adds a liveness rule with a short limit. It also applies during the faults, whenever the cluster must serve.</summary>
    /// <remarks>
    /// The time starts again when a fault begins or ends, the operator acts, or the leader changes. The time does not count without a
    /// healthy majority, while a node is degraded, as with a slow disk, or while a fault of your own affects a node or has neither
    /// <see cref="Fault.Targets"/> nor <see cref="Fault.CanLast"/>. The rule must tolerate all other faults of clients and fakes.
    /// </remarks>
    /// <param name="rule">The name of the rule, such as <c>a free lock gets a holder</c>.</param>
    /// <param name="holds">Called every 0.5 s of virtual time.</param>
    /// <param name="within">How long the condition may be false, in virtual time. It must not be negative.</param>
    /// <param name="describe">Returns details for the report when the rule is broken; null for none.</param>
    public Swarm Promptly(string rule, Func<bool> holds, TimeSpan within, Func<string>? describe = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(within, TimeSpan.Zero);
        return Change(() => Definition.PromptGoals.Add((new(rule, holds, describe), within)));
    }

    /// <summary>
    /// Adds a monitoring rule. If it is false for a minute, an alarm or a health check must report the problem within 15 s.
    /// </summary>
    /// <param name="rule">The name of the rule, such as <c>mails are sent</c>.</param>
    /// <param name="holds">Called every 0.1 s of virtual time, once a majority and some clients are healed.</param>
    /// <param name="subject">
    /// A word in the name or message of an alarm, or of a health check that is not healthy, must begin with this text. Case is ignored.
    /// </param>
    public Swarm HoldsOrIsReported(string rule, Func<bool> holds, string subject)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(subject);
        return Change(() => Definition.Promises.Add(new(new(rule, holds), report => report.Mentions(subject))));
    }

    /// <summary>Demands that a situation occurs in at least one of the seeds that are passed to <c>Run</c> together.</summary>
    /// <param name="situation">The name of the situation, such as <c>an old token is refused</c>.</param>
    /// <param name="occurs">Called every 0.1 s of virtual time, until it returns true.</param>
    /// <exception cref="ArgumentException">The name is empty, or was already used.</exception>
    /// <remarks>
    /// A rule proves little if the simulation never came close to breaking it. This is the "sometimes assertion" of Antithesis.
    /// </remarks>
    public Swarm Sometimes(string situation, Func<bool> occurs) => Definition.Situations.Exists(other => other.Name == situation)
        ? throw new ArgumentException($"\"{situation}\" was added twice: give each situation its own name", nameof(situation))
        : Change(() => Definition.Situations.Add(new(situation, occurs ?? throw new ArgumentNullException(nameof(occurs)))));

    /// <summary>Lets the application keep logging some errors without a fault, as when a fake fails at random.</summary>
    /// <param name="text">
    /// A case-sensitive substring of the category or message of these errors, or of the type or message of their exception.
    /// </param>
    /// <exception cref="ArgumentException">The text is empty.</exception>
    public Swarm AllowErrors(string text)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(text);
        return Change(() => Definition.AllowedErrors.Add(text));
    }

    /// <summary>Ends the simulation without requests. Within 90 s, the log must then stop growing for at least 30 s.</summary>
    /// <param name="stopWork">Stops all work of the application that proposes commands, such as taking and releasing locks.</param>
    public Swarm WithIdleEnd(Action stopWork)
    {
        ArgumentNullException.ThrowIfNull(stopWork);
        return Change(() => Definition.StopWork += stopWork);
    }

    /// <summary>Disposes of a fake, such as a database connection, at the end of the simulation.</summary>
    /// <returns>The argument.</returns>
    public T Use<T>(T resource) where T : IDisposable
    {
        Definition.Resources.Push(resource);
        return resource;
    }

    /// <summary>Checks a safety rule now, from a fake or a service. It does not throw, so no service can hide the failure.</summary>
    /// <remarks>It has no effect in a second cluster, such as a clone, whose fakes do not know its past.</remarks>
    /// <exception cref="InvalidOperationException">The simulation has not started.</exception>
    public void Assert(string rule, bool holds, string detail = "")
    {
        if (site is null) throw new InvalidOperationException($"The simulation has not started: to add a rule, call {nameof(Always)}");
        if (!holds) site.Trace.Fail(RuleKind.Safety, rule, detail);
    }

    /// <summary>Adds a line to the trace of a failure, such as <c>partition 3 moves to client 1</c>.</summary>
    public void Note(string text) => site?.Trace.AddDetail(text);

    internal static bool IsLongSeed(ulong seed) => seed % LongSeedInterval == LongSeedInterval - 1;

    internal static Swarm Create(ulong seed, Action<Swarm> configure)
    {
        var swarm = new Swarm(seed);
        try
        {
            configure(swarm);
            swarm.Definition.Validate();
            return swarm;
        }
        catch (Exception)
        {
            swarm.Definition.Dispose();
            throw;
        }
    }

    /// <inheritdoc cref="CrashBackoffs.MayWait(string, string)"/>
    internal bool MayWaitAfterCrashes(string name, string instance = "") => site!.Work.CrashBackoffs.MayWait(name, instance);

    /// <summary>The <see cref="Now"/> of each election so far.</summary>
    internal IEnumerable<TimeSpan> Elections => site!.Elections.Select(election => election.At);

    internal void Attach(Site running) => site = running;

    private void ThrowIfStarted()
    {
        if (site is not null) throw new InvalidOperationException("The simulation has started: add processes, faults and rules first");
    }

    private Swarm Change(Action change)
    {
        ThrowIfStarted();
        change();
        Definition.ChangeCount++;
        return this;
    }
}
