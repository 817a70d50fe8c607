using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.IO;
using System.Linq;
using System.Runtime.InteropServices;
using CliWrap;

namespace RxRaft.TestSupport;

/// <summary>Nodes in processes of their own, with their ports, directories and logs. Derive a class for each program.</summary>
/// <remarks>The name of a node is any value, usually its number. Its text must be a valid relative path.</remarks>
public class ProcessCluster : IDisposable
{
    private readonly ConcurrentDictionary<string, ImmutableList<TestProcess>> runs = [];
    private readonly ConcurrentDictionary<string, TestProcess> started = [];
    private readonly ConcurrentDictionary<string, Seq<int>> ports = [];

    /// <summary>The temporary directory of the cluster.</summary>
    public string RootDirectory { get; } = Directory.CreateTempSubdirectory("rxraft-").FullName;

    /// <summary>Whether the disposal keeps the directory, adds the log of each node, and prints where it is.</summary>
    public bool KeepsFiles { get; set; }

    /// <summary>The names of all nodes that were ever started.</summary>
    public IEnumerable<string> Names => runs.Keys.Order(StringComparer.Ordinal);

    /// <summary>The latest process of a node.</summary>
    public TestProcess this[object node] => runs[$"{node}"][^1];

    /// <summary>Returns a path in the <see cref="RootDirectory"/>. The name of a node gives its data directory.</summary>
    public string GetPath(object name) => Path.Combine(RootDirectory, $"{name}");

    /// <summary>Returns the port of a node for other nodes. It stays the same after a restart.</summary>
    public int GetPeerPort(object node) => GetPorts(node)[0];

    /// <summary>Returns the port of a node for clients. It stays the same after a restart.</summary>
    public int GetClientPort(object node) => GetPorts(node)[1];

    /// <summary>Returns all processes of a node so far, the oldest first.</summary>
    public IReadOnlyList<TestProcess> GetRuns(object node) => runs.GetValueOrDefault($"{node}", []);

    /// <summary>Returns the output of all processes of a node so far.</summary>
    public IEnumerable<string> GetLog(object node) => GetRuns(node).SelectMany(run => run.GetLines());

    /// <summary>Whether a node was started, and not killed since. Its process may have ended by itself.</summary>
    public bool IsStarted(object node) => started.ContainsKey($"{node}");

    /// <summary>Starts a new process for a node.</summary>
    /// <param name="package">The Debian package with the program, which the error names if the program is missing.</param>
    public TestProcess Start(object node, Command command, string? package = null)
    {
        var process = started[$"{node}"] = new(command, package);
        runs.AddOrUpdate($"{node}", [process], (_, earlier) => earlier.Add(process));
        return process;
    }

    /// <summary>Kills the process of a node if it has one, and waits for its end.</summary>
    public virtual void Kill(object node)
    {
        if (started.TryRemove($"{node}", out var process)) process.Dispose();
    }

    /// <summary>Kills all processes at once, and waits for their end.</summary>
    public void KillAll()
    {
        var all = runs.Values.SelectMany(processes => processes).ToList();
        foreach (var process in all) process.Kill();
        foreach (var process in all) process.Dispose();
        started.Clear();
    }

    /// <summary>Kills a node, and deletes its data.</summary>
    public void Wipe(object node)
    {
        Kill(node);
        if (Directory.Exists(GetPath(node))) Directory.Delete(GetPath(node), recursive: true);
    }

    /// <inheritdoc cref="Signals.Send"/>
    public void SendSignal(object node, PosixSignal signal) => Signals.Send(signal, this[node].Id);

    public virtual void Dispose()
    {
        KillAll();
        if (KeepsFiles) WriteLogs();
        else Directory.Delete(RootDirectory, recursive: true);
        GC.SuppressFinalize(this);
    }

    private Seq<int> GetPorts(object node) => ports.GetOrAdd($"{node}", _ => FreePorts.GetPorts(2));

    private void WriteLogs()
    {
        foreach (var name in Names)
        {
            var file = new FileInfo(GetPath($"{name}.log"));
            file.Directory!.Create();
            File.WriteAllLines(file.FullName, GetLog(name));
        }

        Console.WriteLine($"The logs and the data of the nodes are in {RootDirectory}");
    }
}
