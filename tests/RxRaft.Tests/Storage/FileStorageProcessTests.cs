using System.Globalization;
using System.IO;
using System.Threading.Tasks;

namespace RxRaft.Tests;

/// <summary>Storage that is written by another process.</summary>
public sealed class FileStorageProcessTests : IDisposable
{
    private const int KillCount = 50;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);
    private static readonly string Writer = Path.Combine(AppContext.BaseDirectory, "RxRaft.Verification.Node.dll");

    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait(Category.Name, Category.Slow)]
    public async Task Acknowledged_entries_survive_fifty_kills_of_the_process()
    {
        var seed    = Environment.TickCount;
        var random  = new Random(seed);
        var minimum = (Index: 0UL, Term: 0UL);
        for (var kill = 1; kill <= KillCount; kill++)
        {
            var context = $"seed {seed}, kill {kill}";
            using var process = Start(seed + kill);
            var found = await ReadReportAsync(process, context);
            Assert.Equal("found", found.Kind);
            Assert.True(found.Index >= minimum.Index && found.Term >= minimum.Term, $"{context}: {found} after {minimum}");

            minimum = (found.Index, found.Term);
            for (var remaining = random.Next(40); remaining > 0; remaining--)
                minimum = Max(minimum, await ReadReportAsync(process, context));
            process.Kill();                                                 // SIGKILL, during a write
            while (await process.ReadLineAsync() is { } line && line.EndsWith('.'))
                minimum = Max(minimum, ParseReport(line, context));
        }

        using var storage = directory.OpenStorage();
        var state = storage.Recover();
        var isComplete = state.Log.LastIndex.Value >= minimum.Index && state.CurrentTerm.Value >= minimum.Term;
        Assert.True(isComplete, $"seed {seed}: {state} after {minimum}");
        Assert.True(minimum.Index > KillCount, $"seed {seed}: only {minimum} was written");
    }

    [Fact]
    public async Task Open_storage_cannot_be_opened_by_another_process()
    {
        using var storage = directory.OpenStorage();
        using var process = Start(seed: 1);

        Assert.Equal(
            $"rejected {directory.Path} cannot be used as the storage of this node: it is already open in this process or in another one"
            + ". Stop that node, or give each node its own directory",
            await process.ReadLineAsync());
        Assert.Equal(1, await process.WaitForExit());
    }

    private TestProcess Start(int seed) =>
        new(Programs.Dotnet(Writer, "write-storage", directory.Path, seed.ToString(CultureInfo.InvariantCulture)));

    private static (ulong Index, ulong Term) Max((ulong Index, ulong Term) minimum, (string Kind, ulong Index, ulong Term) report) =>
        (Math.Max(minimum.Index, report.Index), Math.Max(minimum.Term, report.Term));

    private static async Task<(string Kind, ulong Index, ulong Term)> ReadReportAsync(TestProcess process, string context) =>
        ParseReport(await process.ReadLineAsync().WaitAsync(Timeout) ?? "no output", context);

    /// <summary>Parses a line such as <c>durable 17 3.</c> The full stop shows that the line is complete.</summary>
    private static (string Kind, ulong Index, ulong Term) ParseReport(string line, string context) =>
        line.TrimEnd('.').Split(' ') is [("found" or "durable") and var kind, var index, var term] && line.EndsWith('.')
            ? (kind, ulong.Parse(index, CultureInfo.InvariantCulture), ulong.Parse(term, CultureInfo.InvariantCulture))
            : throw new InvalidOperationException($"{context}: {line}");
}
