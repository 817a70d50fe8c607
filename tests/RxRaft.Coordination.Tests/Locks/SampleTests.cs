using System.IO;
using System.Linq;
using System.Net;
using System.Net.Http;
using System.Text.Json;
using System.Threading.Tasks;
using Workers;

namespace RxRaft.DistributedLock;

/// <summary>The sample RxRaft.Samples.Workers, with its real processes. A slow machine only makes this take longer.</summary>
[Trait(Category.Name, Category.Slow)]
public sealed class SampleTests : IDisposable
{
    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("rxraft-");
    private readonly int port = FreePorts.GetConsecutivePorts(LocalProcesses.Ports).Head;
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });

    public void Dispose()
    {
        http.Dispose();
        directory.Delete(recursive: true);
    }

    [Fact]
    public async Task Page_controls_the_workers_but_not_for_a_foreign_host()
    {
        using var sample = StartSample();
        try
        {
            http.BaseAddress = new((await sample.WaitForLine(@"Open (http://[\d.]+:\d+)")).Groups[1].Value);
            await WaitForWritersAsync("ABC");
            await http.PutAsync("processes/B/stop", null);
            await WaitForWritersAsync("AC");

            http.DefaultRequestHeaders.Host = "foreign.example";
            Assert.Equal(HttpStatusCode.BadRequest, (await http.PutAsync("processes/A/kill", null)).StatusCode);
            Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync($"http://127.0.0.1:{port + 1}/raft/tables")).StatusCode);
        }
        finally
        {
            sample.Kill(entireProcessTree: true);
        }
    }

    private Task WaitForWritersAsync(string names) => WaitUntil(async () =>
    {
        var rows = JsonElement.Parse(await http.GetStringAsync("view")).GetProperty("rows").EnumerateArray();
        return string.Concat(rows.Select(row => row.GetProperty("worker").GetString()).Distinct().Order()) == names;
    }, TimeSpan.FromMinutes(3), $"the writers are {names}");

    private TestProcess StartSample() => new(Programs.Dotnet(typeof(BillingDb).Assembly.Location, $"--Port={port}")
        .WithEnvironmentVariables(variables => variables
            .Set("TMPDIR", directory.FullName).Set("TMP", directory.FullName)
            .Set("DOTNET_EnableDiagnostics", "0")));        // so that the runtime creates no sockets in that directory
}
