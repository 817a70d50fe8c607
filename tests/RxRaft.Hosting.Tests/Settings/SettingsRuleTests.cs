using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using RxRaft.Hosting.Parts;

namespace RxRaft.Hosting;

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
            settings.Publish(CreateState("new"));
            pair.Second = configuration["Key"];
        });
        using var provider = services.BuildServiceProvider();
        provider.GetRequiredService<SettingsProvider>().Publish(CreateState("old"));

        var bound = provider.GetRequiredService<IOptionsSnapshot<Pair>>().Value;

        Assert.Equal(("old", "old"), (bound.First, bound.Second));
        static SettingsState CreateState(string value) => new(1, SettingsState.Empty.Values.Add("Key", value));
    }

    [Fact]
    public void Process_takes_only_the_sections_that_it_names()
    {
        var provider = new SettingsProvider(["Limits"]);

        provider.Publish(new(1, SettingsState.Empty.Values.Add("limits:Max", "1").Add("LimitsToken", "2")));

        Assert.Equal(["limits:Max"], provider.Current!.Values.Keys);
    }

    [Fact]
    public void First_node_of_a_rolling_upgrade_starts_without_the_others()
    {
        using var test = new PartCluster(services => services.AddRaft(_ => { }));
        var first = test.Follower;

        test.Deploy(services => services.AddRaft(_ => { }).AddSettings(), first);

        Assert.True(test.Use(first, (IHostApplicationLifetime host) => host.ApplicationStarted.IsCancellationRequested));
    }

    private sealed class Pair
    {
        public string? First { get; set; }

        public string? Second { get; set; }
    }
}
