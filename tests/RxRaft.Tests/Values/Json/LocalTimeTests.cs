using System.IO;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>A local time in a message keeps its day. Each step runs in a process of its own, which has the time zone.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class LocalTimeTests
{
    private const string Midnight = "2027-03-01T00:00:00 Local, 2027-03-01T00:00:00 Local";
    private const string Berlin = "Europe/Berlin";

    [Fact]
    public async Task Node_in_the_same_zone_reads_the_same_time()
    {
        var lines = await Send(from: Berlin, to: Berlin);

        Assert.Equal([Midnight, Midnight], lines[..2]);
    }

    [Fact]
    public async Task Log_gives_the_same_day_in_any_zone() => Assert.Equal(Midnight, (await Send(Berlin, "America/New_York"))[0]);

    [Fact]
    public async Task Request_from_another_zone_is_refused_with_the_remedy() =>
        Assert.Contains("would change: use a DateTimeOffset", (await Send(Berlin, "UTC"))[1], StringComparison.Ordinal);

    [Fact]
    public async Task Request_from_a_process_in_UTC_is_accepted_in_any_zone() =>
        Assert.Equal("2027-03-01T00:00:00 Utc, 2027-03-01T00:00:00 Utc", (await Send("UTC", Berlin))[1]);

    [Fact]
    public async Task Reader_of_plain_JSON_gets_the_same_instant_in_UTC() =>
        Assert.Equal("""{"2027-02-28T23:00:00Z":"2027-02-28T23:00:00Z"}""", (await Send(Berlin, Berlin))[2]);

    private static async Task<string[]> Send(string from, string to)
    {
        var message = await Run(from, "local-time");
        return (await Run(to, "local-time", message.Trim())).Split('\n', StringSplitOptions.TrimEntries);
    }

    private static Task<string> Run(string zone, params string[] arguments) =>
        Programs.Dotnet([Path.Combine(AppContext.BaseDirectory, "RxRaft.Verification.Node.dll"), .. arguments])
            .WithEnvironmentVariables(variables => variables.Set("TZ", zone))
            .RunAsync();
}
