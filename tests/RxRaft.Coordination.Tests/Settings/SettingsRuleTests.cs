using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RxRaft.Coordination;

public sealed class SettingsRuleTests
{
    [Theory]
    [InlineData("")]
    [InlineData("Limits:")]
    [InlineData("Limits: Max")]
    [InlineData("kestrel:Endpoints:Http:Url")]
    [InlineData("RaftSettings:Ignore")]
    [InlineData("Logging:Console:FormatterName")]
    [InlineData("Logging:LogLevel:*Shop*")]
    [InlineData("Größe")]
    public void Invalid_key_is_refused_by_the_caller_and_by_the_cluster(string key)
    {
        var command = new SettingsCommand.Change([], [new("Good", "1"), new(key, "1")]);

        var (state, result) = new SettingsStateMachine().Apply(SettingsState.Empty, command, default);

        Assert.Same(SettingsState.Empty, state);
        Assert.Equal(result.Reason, Assert.Throws<ArgumentException>(() => new SettingsChange().Set(key, "1")).Message);
    }

    [Theory]
    [InlineData("Rafting:Price")]
    [InlineData("Shop:Kestrel")]
    [InlineData("Logging:LogLevel:Shop")]
    public void Key_that_only_resembles_a_reserved_one_is_accepted(string key)
    {
        var (state, _) = new SettingsStateMachine().Apply(SettingsState.Empty, new SettingsChange().Set(key, "Debug").Command, default);

        Assert.Equal([key], state.Values.Keys);
    }

    [Theory]
    [InlineData(257, 1, "use at most 256")]
    [InlineData(256, 16_385, "use at most 16384")]
    public void Key_or_value_above_its_limit_is_refused(int keyLength, int valueLength, string remedy)
    {
        var failure = Assert.Throws<ArgumentException>(() => new SettingsChange().Set(new('k', keyLength), new('v', valueLength)));

        Assert.EndsWith(remedy, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Change_during_the_binding_of_options_does_not_mix_their_values()
    {
        var services = new ServiceCollection().AddRaftClient(_ => { }).AddSettings().Services;
        services.AddOptions<Pair>().Configure<SettingsProvider>((pair, settings) =>
        {
            var configuration = new ConfigurationRoot([settings]);
            pair.First = configuration["Key"];
            settings.Publish(CreateValues("new"));
            pair.Second = configuration["Key"];
        });
        using var provider = services.BuildServiceProvider();
        provider.GetRequiredService<SettingsProvider>().Publish(CreateValues("old"));

        var bound = provider.GetRequiredService<IOptionsSnapshot<Pair>>().Value;

        Assert.Equal(("old", "old"), (bound.First, bound.Second));
        static DryRun CreateValues(string value) => new(SettingsState.Empty.Values.Add("Key", value), Bindings: []);
    }

    [Fact]
    public void Process_takes_only_the_sections_that_it_names()
    {
        var provider = new SettingsProvider(["Limits"]);

        var taken = provider.SelectOwnSections(SettingsState.Empty.Values.Add("limits:Max", "1").Add("LimitsToken", "2"));

        Assert.Equal(["limits:Max"], taken.Keys);
    }

    [Fact]
    public void Only_default_services_of_options_are_replaced()
    {
        var services = new ServiceCollection().AddOptions().AddTransient(typeof(IOptionsFactory<>), typeof(OwnFactory<>));
        var usual = services.BuildServiceProvider();

        using var changed = services.AddRaftClient(_ => { }).AddSettings().Services.BuildServiceProvider();

        Type[] all = [typeof(IOptions<Pair>), typeof(IOptionsSnapshot<Pair>), typeof(IOptionsFactory<Pair>), typeof(IOptionsMonitor<Pair>)];
        var replaced = System.Array.FindAll(all, type => usual.GetService(type)!.GetType() != changed.GetService(type)!.GetType());
        Assert.Equal([typeof(IOptions<Pair>), typeof(IOptionsMonitor<Pair>)], replaced);
    }

    [Fact]
    public void Options_that_the_application_has_made_scoped_stay_so()
    {
        var services = new ServiceCollection().AddOptions().AddScoped(typeof(IOptions<>), typeof(OptionsManager<>));

        using var changed = services.AddRaftClient(_ => { }).AddSettings().Services.BuildServiceProvider();

        Assert.IsType<OptionsManager<Pair>>(changed.GetService<IOptions<Pair>>());
    }

    [Fact]
    public void First_node_of_a_rolling_upgrade_starts_without_the_others()
    {
        using var test = new VirtualCluster(services => services.AddRaft(_ => { }));
        var first = test.Follower;

        test.Deploy(services => services.AddRaft(_ => { }).AddSettings(), first);

        Assert.True(test.Use(first, (IHostApplicationLifetime host) => host.ApplicationStarted.IsCancellationRequested));
    }

    private sealed class OwnFactory<T>() : OptionsFactory<T>([], []) where T : class;

    private sealed class Pair
    {
        public string? First { get; set; }

        public string? Second { get; set; }
    }
}
