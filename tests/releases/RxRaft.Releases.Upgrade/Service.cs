using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using RxRaft.TestSupport;

namespace RxRaft.Releases.Upgrade;

/// <summary>The answer to an operation. Unless it is acknowledged, its outcome is unknown, and the text says why.</summary>
internal sealed record Answer(bool IsAcknowledged, string Text)
{
    public T Read<T>() => JsonSerializer.Deserialize<T>(Text, JsonSerializerOptions.Web)!;
}

/// <summary>A node or a remote client. Its name, ports and directory stay, while its processes and their releases change.</summary>
/// <param name="settings">The section <c>Raft</c> of its configuration, as Name=value.</param>
internal class Service(ProcessCluster processes, string name, IEnumerable<string> settings)
{
    protected static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    private volatile TestProcess? process;
    private int readLineCount;

    public string Name => name;

    public string Url { get; } = $"http://127.0.0.1:{processes.GetClientPort(name)}";

    /// <summary>That of the latest process.</summary>
    public Release? Release { get; private set; }

    /// <summary>The process that should be running now.</summary>
    public TestProcess? Process => process;

    public bool IsStarted => process is not null;

    public void Start(Release release, params string[] furtherSettings)
    {
        var options = settings.Concat(furtherSettings).Select(setting => $"--Raft:{setting}");
        var command = Programs.Dotnet([release.ServicePath, $"--urls={Url}", .. options]);
        Release = release;
        process = processes.Start(name, command.WithWorkingDirectory(processes.RootDirectory));
    }

    /// <summary>Shuts the process down gracefully.</summary>
    public async Task StopAsync()
    {
        var stopping = process ?? throw new InvalidOperationException($"{name} is not started");
        process = null;
        stopping.CloseInput();
        var exitCode = await stopping.Exited.WaitAsync(Deployment.MaxWait);
        if (exitCode != 0) throw new CheckException($"{this} has ended its shutdown with exit code {exitCode}");
    }

    /// <summary>Sends SIGKILL, and waits for the end of the process.</summary>
    public void Kill()
    {
        process = null;
        processes.Kill(name);
    }

    /// <summary>Returns the lines of the log, of all processes, that this method has not returned before.</summary>
    public IReadOnlyList<string> ReadNewLines()
    {
        var lines = processes.GetLog(name).Skip(readLineCount).ToList();
        readLineCount += lines.Count;
        return lines;
    }

    /// <summary>Runs an operation of <c>RxRaft.Releases.Service</c>.</summary>
    /// <exception cref="CheckException">The service has found a fault.</exception>
    public async Task<Answer> SendAsync(string operation, string key)
    {
        try
        {
            using var response = await Http.PostAsync($"{Url}/{operation}/{key}", content: null);
            var text = await response.Content.ReadAsStringAsync();
            if (response.StatusCode is not (HttpStatusCode.OK or HttpStatusCode.ServiceUnavailable))
                throw new CheckException($"The operation '{operation}' has failed at {this} with {response.StatusCode}: {text}");

            return new(response.IsSuccessStatusCode, text);
        }
        catch (Exception failure) when (IsUnreachable(failure))
        {
            return new(IsAcknowledged: false, failure.Message);
        }
    }

    public override string ToString() => $"{name} ({Release})";

    protected static bool IsUnreachable(Exception failure) =>
        failure is HttpRequestException or SocketException or IOException or TaskCanceledException;
}

/// <summary>A service that runs a node.</summary>
internal sealed class Node(ProcessCluster processes, string name, int id, IEnumerable<string> settings) : Service(processes, name, settings)
{
    public int Id => id;

    /// <summary>Returns null while the node does not answer.</summary>
    public async Task<ClusterStatus?> GetStatusAsync()
    {
        try
        {
            return await Http.GetFromJsonAsync<ClusterStatus>($"{Url}/raft");
        }
        catch (Exception failure) when (IsUnreachable(failure))
        {
            return null;
        }
    }
}
