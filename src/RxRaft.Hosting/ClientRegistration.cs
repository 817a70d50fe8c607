using System.Collections.Generic;
using System.Linq;
using System.Reactive.Concurrency;
using System.Threading;
using System.Threading.Tasks;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RxRaft.Hosting;

/// <summary>One remote client of an application, with its state machines. An application may be a client of several clusters.</summary>
internal sealed class ClientRegistration
{
    /// <summary>The client whose state machines this thread is creating. The container would wait forever for a cycle.</summary>
    [ThreadStatic]
    private static ClientRegistration? creating;

    private readonly List<Func<IServiceProvider, RaftStateMachine>> stateMachines = [];
    private readonly List<Action<RaftBuilder, IServiceProvider>> voterSetups = [];
    private readonly IConfiguration? section;

    /// <summary>The name of its options, and the key of its services.</summary>
    private readonly string name;

    private ClientRegistration(IServiceCollection services, IConfiguration? section, int number) =>
        (Builder, this.section, name) = (new(services, this), section, TextFormat.Invariant($"RxRaft client {number}"));

    public RaftBuilder Builder { get; }

    /// <summary>Adds a client, unless one has the same section: so each module of an application can ask for that client.</summary>
    /// <param name="section">Null if the options are set in code.</param>
    public static RaftBuilder Add(IServiceCollection services, IConfiguration? section, Action<RaftClientOptions> configure)
    {
        var all = services.Where(service => service.ServiceType == typeof(ClientRegistration))
            .Select(service => (ClientRegistration)service.ImplementationInstance!).ToList();
        var client = all.Find(added => added.Has(section)) ?? new ClientRegistration(services, section, all.Count + 1).Register(configure);
        return client.Builder;
    }

    /// <summary>Adds a state machine. The client names it when it connects.</summary>
    /// <param name="addToVoter">Adds it to a <see cref="LocalVoter"/>. Also gets the services of the application.</param>
    public void Add(Func<IServiceProvider, RaftStateMachine> get, Action<RaftBuilder, IServiceProvider> addToVoter)
    {
        stateMachines.Add(get);
        AddToVoter(addToVoter);
    }

    /// <summary>Adds further services to a <see cref="LocalVoter"/>.</summary>
    public void AddToVoter(Action<RaftBuilder, IServiceProvider> add) => voterSetups.Add(add);

    /// <summary>Returns the client. The first call connects it.</summary>
    /// <exception cref="InvalidOperationException">One of its own state machines asks for it.</exception>
    public RaftClient Get(IServiceProvider provider) => creating != this
        ? provider.GetRequiredKeyedService<RaftClient>(name)
        : throw new InvalidOperationException("A function of AddStateMachine needs an IRaftClient of the same client, which needs all "
            + "its state machines first: create the state machine without that client");

    /// <summary>Returns whether the client has a <see cref="LocalVoter"/>. Call it after <see cref="Get"/>.</summary>
    public bool HasLocalVoter(IServiceProvider provider) => provider.GetRequiredKeyedService<LocalVoter>(name).HasStarted;

    /// <remarks>Each call of <c>GetSection</c> returns another object, so this compares the paths and the values.</remarks>
    private bool Has(IConfiguration? other) => other is not null && section?.AsEnumerable().SequenceEqual(other.AsEnumerable()) == true;

    private ClientRegistration Register(Action<RaftClientOptions> configure)
    {
        var services = Builder.Services.AddSingleton(this);
        services.AddWorkContext();
        services.TryAddSingleton<IProcessEnvironment, SystemProcess>();
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<IScheduler>(DefaultScheduler.Instance);
        services.AddKeyedSingleton(name, (provider, _) => Connect(provider));
        services.AddKeyedSingleton(name, (provider, _) => new LocalVoter(AddVoter, provider));
        services.AddSingleton(provider => new RegisteredClient(Get(provider).Sender));
        services.AddOptions<RaftClientOptions>(name).Configure(configure);
        services.AddSingleton<IHostedService>(PrepareStart);
        var subject = section is IConfigurationSection { Path: var path } ? $"Raft client in the section '{path}'" : "Raft client";
        services.AddSingleton<IValidateOptions<RaftClientOptions>>(provider =>
            new Validator(name, subject, provider.GetService<IHostEnvironment>()));
        return this;
    }

    private ValidOptions PrepareStart(IServiceProvider provider)
    {
        var hasLevels = GetStateMachines(provider).Any(machine => machine.MaxFeatureLevel > 1);
        var options = GetOptions(provider);

        // If the first request connected the client, that request would always see level 1, and leave out all newer members.
        if (hasLevels) Get(provider);
        return new(options);
    }

    private RaftClientOptions GetOptions(IServiceProvider provider) =>
        provider.GetRequiredService<IOptionsMonitor<RaftClientOptions>>().Get(name);

    private RaftStateMachine[] GetStateMachines(IServiceProvider provider)
    {
        (var outer, creating) = (creating, this);
        try
        {
            return DefinitionCheck.ToCheckedList(stateMachines.Select(get => get(provider)));
        }
        finally
        {
            creating = outer;
        }
    }

    private RaftClient Connect(IServiceProvider provider)
    {
        var (configured, machines) = (GetOptions(provider), GetStateMachines(provider));
        if (LocalVoter.FindReason(configured, provider.GetService<IHostEnvironment>()) is { } reason)
            configured = provider.GetRequiredKeyedService<LocalVoter>(name).Start(configured, reason);

        var options = configured.Resolve().Match(
            valid => valid, problems => throw new OptionsValidationException(name, typeof(RaftClientOptions), problems));
        return ClientConnector.Connect(provider, options, machines);
    }

    private void AddVoter(IServiceCollection own, Action<RaftOptions> configure, IServiceProvider application)
    {
        var voter = own.AddRaft(configure);
        foreach (var setUp in voterSetups) setUp(voter, application);
    }

    /// <summary>Not <c>ValidateOnStart</c>: a test that removes all hosted services, and uses no client, needs no addresses.</summary>
    private sealed record ValidOptions(RaftClientOptions Options) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class Validator(string optionsName, string subject, IHostEnvironment? host) : IValidateOptions<RaftClientOptions>
    {
        private const string LocalVoterHint =
            ". For a section named Raft, the keys are Raft:Cluster and Raft:Addresses:0. "
            + "A client runs without a cluster only in the environment Development, or in a test after UseInMemoryRaft. "
            + "In Development, it must then have no Cluster and no Tls";

        public ValidateOptionsResult Validate(string? name, RaftClientOptions options)
        {
            if (name != optionsName) return ValidateOptionsResult.Skip;

            // A local voter has no name or address yet, but the other options must be right.
            var used = LocalVoter.FindReason(options, host) is null ? options : options.Copy().Redirect("local", "127.0.0.1:1");
            return used.Resolve().Match(_ => ValidateOptionsResult.Success, problems => ValidateOptionsResult.Fail(problems.Map(Describe)));
        }

        private string Describe(string problem) =>
            $"{subject}: {problem}{(problem == RaftClientOptions.NoAddresses ? LocalVoterHint : "")}";
    }
}
