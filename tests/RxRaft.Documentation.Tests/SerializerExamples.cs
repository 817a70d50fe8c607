using System.Collections.Immutable;
using LanguageExt;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RxRaft;
using RxRaft.Testing;
using Ledger = Examples.Refusals.Ledger;

namespace Examples.Serializers;

// begin-snippet: serializers-sorted-collections
public sealed record Jobs(ImmutableSortedSet<string> Names);

public sealed class JobQueue : RaftStateMachine<Jobs>
{
    public override Jobs InitialState => new(ImmutableSortedSet.Create<string>(StringComparer.Ordinal));
}
// end-snippet

[RaftCommand("add")]
public sealed record AddJob(string Name) : ICommand<Jobs, bool>
{
    public (Jobs, bool) Apply(Jobs jobs, ApplyContext context) => (new(jobs.Names.Add(Name)), !jobs.Names.Contains(Name));
}

[RaftCommand("take")]
public sealed record TakeJob : ICommand<Jobs, string?>
{
    public (Jobs, string?) Apply(Jobs jobs, ApplyContext context) =>
        jobs.Names.Min is { } first ? (new(jobs.Names.Remove(first)), first) : (jobs, null);
}

public sealed class SerializerExamples
{
    [Fact]
    public void Job_queue_gives_the_same_jobs_after_a_snapshot_and_in_another_culture()
    {
        ICommand<Jobs>[] commands = [new AddJob("Backup"), new AddJob("archive"), new AddJob("zip"), new TakeJob()];
        var jobs = new Workload<Jobs>(new JobQueue(), (random, _, _) => commands[random.NextInt(commands.Length)]);

        Assert.Empty(UpgradeTest.Run(jobs, "releases/jobs", commandCount: 20).UntestedCommands);
    }

    [Fact]
    public void Endpoints_can_write_the_results_of_LanguageExt()
    {
        var services = new ServiceCollection();
        // begin-snippet: serializers-results-of-languageext
        services.ConfigureHttpJsonOptions(json => json.SerializerOptions.AddConvertersOf(new Ledger()));
        // end-snippet
        using var provider = services.BuildServiceProvider();
        var options = provider.GetRequiredService<IOptions<Microsoft.AspNetCore.Http.Json.JsonOptions>>().Value.SerializerOptions;

        Assert.Equal("""{"left":"no"}""", System.Text.Json.JsonSerializer.Serialize(Either<string, int>.Left("no"), options));
    }
}
