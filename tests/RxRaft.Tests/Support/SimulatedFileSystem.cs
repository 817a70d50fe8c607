using System.Collections.Generic;
using System.IO;
using System.Linq;

namespace RxRaft.Tests;

/// <summary>A directory in memory, with simulated crashes and failures.</summary>
/// <remarks>
/// A crash can lose each sector that is not synced, and each change of a name. As on Linux, bytes can still be read after a failed
/// sync and count as written, but a crash loses them.
/// </remarks>
internal sealed class SimulatedFileSystem : IFileSystem
{
    private readonly SortedDictionary<string, SimulatedFile> files = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, SimulatedFile> durableFiles = new(StringComparer.Ordinal);
    private readonly List<Action<SortedDictionary<string, SimulatedFile>>> unsyncedChanges = [];
    private bool isLocked;
    private ulong salt = 1;

    public string Directory => "/disk";

    public bool CanSyncDirectory { get; init; } = true;

    /// <summary>The files that other programs have open under the rules of Windows. On Unix, such programs have no effect.</summary>
    public SimulatedSharing Sharing { get; } = new();

    /// <summary>Whether a virus scanner briefly has the file open at two of three opens, renames and deletions.</summary>
    public bool HasScanner { get; set; }

    /// <summary>Whether it also has obsolete files open, which then stay. Tests of their deletion need that off.</summary>
    private bool ScansObsoleteFiles { get; init; }

    /// <summary>Creates a directory. On Windows, a virus scanner has the file open at two of three opens, renames and deletions.</summary>
    /// <remarks>Names become durable as on Unix, which Windows does not promise: see formats.md.</remarks>
    public static SimulatedFileSystem CreateFor(bool isWindows) =>
        new() { CanSyncDirectory = !isWindows, HasScanner = isWindows, ScansObsoleteFiles = isWindows };

    /// <summary>The number of calls so far that change something.</summary>
    public int ChangeCount { get; private set; }

    /// <summary>Called before each call that changes something, with its description. An exception makes the call fail.</summary>
    public Action<string> BeforeChange { get; set; } = _ => { };

    /// <summary>Called before a file is read, with its name. An exception makes the call fail.</summary>
    public Action<string> BeforeRead { get; set; } = _ => { };

    /// <summary>Called before a file is opened.</summary>
    public Action BeforeOpen { get; set; } = () => { };

    /// <summary>The files whose deletion waits for <see cref="CompleteDeletions"/>; null if files are deleted at once.</summary>
    public Queue<string>? PendingDeletions { get; set; }

    /// <summary>The name and length of each file, for messages.</summary>
    public IEnumerable<string> FileSizes => files.Select(file => $"{file.Key} {file.Value.Content.Length}");

    /// <summary>The size of the disk in bytes. A write that needs more fails with ENOSPC.</summary>
    public long Capacity { get; set; } = long.MaxValue;

    /// <summary>The number of calls of <see cref="IFile.DropCache"/>.</summary>
    public int CacheDrops { get; private set; }

    public long GetFreeBytes() => Math.Max(0, Capacity - files.Values.Sum(file => (long)file.Content.Length));

    public string GetPath(string name) => $"/disk/{name}";

    public ulong CreateSalt() => salt = salt * 6364136223846793005 + 1442695040888963407;

    public Seq<string> GetFileNames() => toSeq(files.Keys.ToArray());

    public IFile Create(string name)
    {
        OnChange($"create {name}");
        if (files.ContainsKey(name)) throw new IOException($"{name} exists");
        var file = new SimulatedFile([]);
        ChangeNames(names => names[name] = file);
        return new Handle(this, name, file);
    }

    public IFile Open(string name) => Open(name, FileShare.ReadWrite);

    public IFile OpenRead(string name) => Open(name, FileShare.Read);

    public void Rename(string from, string to)
    {
        OnChange($"rename {from} {to}");
        WaitFor(from, FileShare.Delete);
        FileSharing.RetryChange(() => Sharing.DemandClosed(to), Sharing.Sleep);
        var file = files[from];
        ChangeNames(names =>
        {
            names.Remove(from);
            names[to] = file;
        });
    }

    public void Delete(string name)
    {
        OnChange($"delete {name}");
        WaitFor(name, FileShare.Delete);
        DeleteName(name);
    }

    public void DeleteWithoutWaiting(string name)
    {
        OnChange($"delete {name}");
        if (ScansObsoleteFiles) Scan(name);
        Sharing.Demand(name, FileShare.Delete);
        DeleteName(name);
    }

    /// <summary>Deletes the files in <see cref="PendingDeletions"/>.</summary>
    public void CompleteDeletions()
    {
        while (PendingDeletions?.TryDequeue(out var name) == true) ChangeNames(names => names.Remove(name));
    }

    public void SyncDirectory()
    {
        OnChange("sync names");
        durableFiles.Clear();
        foreach (var (name, file) in files) durableFiles[name] = file;
        unsyncedChanges.Clear();
    }

    public IDisposable? TryLock(string name)
    {
        if (isLocked) return null;
        if (!files.ContainsKey(name)) ChangeNames(names => names[name] = new SimulatedFile([]));
        isLocked = true;
        return System.Reactive.Disposables.Disposable.Create(() => isLocked = false);
    }

    /// <summary>Returns the files after a power failure at this moment.</summary>
    /// <param name="isKept">Called for each unsynced sector and name change: returns whether it survives.</param>
    public SimulatedFileSystem SimulateCrash(Func<bool> isKept)
    {
        var result = CreateSuccessor();
        var names  = new SortedDictionary<string, SimulatedFile>(durableFiles, StringComparer.Ordinal);
        foreach (var change in unsyncedChanges.Where(_ => isKept())) change(names);
        foreach (var (name, file) in names) result.files[name] = result.durableFiles[name] = file.SimulateCrash(isKept);
        return result;
    }

    /// <summary>
    /// Returns the files after the process was killed at this moment. Nothing is lost, but a later crash can still lose what is not synced.
    /// </summary>
    public SimulatedFileSystem SimulateKill()
    {
        var result = CreateSuccessor();
        var copies = files.Values.Concat(durableFiles.Values).Distinct().ToDictionary(file => file, file => file.Copy());
        foreach (var (name, file) in files) result.files[name] = copies[file];
        foreach (var (name, file) in durableFiles) result.durableFiles[name] = copies[file];
        if (unsyncedChanges.Count > 0) result.unsyncedChanges.Add(names =>
        {
            names.Clear();
            foreach (var (name, file) in result.files.ToList()) names[name] = file;
        });
        return result;
    }

    /// <summary>The content of a file. A new value is durable at once.</summary>
    public byte[] this[string name]
    {
        get => files[name].Content;
        set => files[name] = durableFiles[name] = new SimulatedFile(value);
    }

    /// <summary>Flips a bit in a file, also for handles that are already open.</summary>
    public void FlipBit(string name, int offset)
    {
        using var file = Open(name);
        file.Write([(byte)(this[name][offset] ^ 4)], offset);
        file.Sync();
    }

    /// <summary>Removes a file durably, without a call of the storage.</summary>
    public void Remove(string name)
    {
        files.Remove(name);
        durableFiles.Remove(name);
    }

    private Handle Open(string name, FileShare access)
    {
        BeforeOpen();
        WaitFor(name, access);
        return files.TryGetValue(name, out var file)
            ? new Handle(this, name, file)
            : throw new FileNotFoundException($"{name} does not exist");
    }

    private void DeleteName(string name)
    {
        if (!files.ContainsKey(name)) throw new IOException($"{name} does not exist");
        if (PendingDeletions is { } pending) pending.Enqueue(name);
        else ChangeNames(names => names.Remove(name));
    }

    private void WaitFor(string name, FileShare access)
    {
        Scan(name);
        FileSharing.RetryChange(() => Sharing.Demand(name, access), Sharing.Sleep);
    }

    private void Scan(string name)
    {
        if (HasScanner && ChangeCount % 3 != 0) Sharing.Hold(name, duration: TimeSpan.FromMilliseconds(1));
    }

    private SimulatedFileSystem CreateSuccessor() =>
        new() { salt = salt + 1, CanSyncDirectory = CanSyncDirectory, HasScanner = HasScanner, ScansObsoleteFiles = ScansObsoleteFiles };

    private void OnChange(string description)
    {
        ChangeCount++;
        BeforeChange(description);
    }

    private void ChangeNames(Action<SortedDictionary<string, SimulatedFile>> change)
    {
        change(files);
        unsyncedChanges.Add(change);
    }

    private sealed class Handle(SimulatedFileSystem fileSystem, string name, SimulatedFile file) : IFile
    {
        public long Length => file.Content.Length;

        public int Read(Span<byte> destination, long offset)
        {
            fileSystem.BeforeRead(name);
            var count = (int)Math.Clamp(file.Content.Length - offset, 0, destination.Length);
            file.Content.AsSpan((int)Math.Min(offset, file.Content.Length), count).CopyTo(destination);
            return count;
        }

        public void Write(ReadOnlySpan<byte> bytes, long offset)
        {
            if (offset + bytes.Length - Length > fileSystem.GetFreeBytes()) throw new IOException("No space left on device", 28);
            try
            {
                fileSystem.OnChange($"write {name}");
            }
            catch (IOException)
            {
                var end = (offset + bytes.Length / 2) / 512 * 512;         // a full disk: only the first sectors are written
                if (end > offset) file.Write(bytes[..(int)(end - offset)], offset);
                throw;
            }

            file.Write(bytes, offset);
        }

        public void Sync()
        {
            try
            {
                fileSystem.OnChange($"sync {name}");
            }
            catch (IOException)
            {
                file.DiscardUnsyncedWrites();
                throw;
            }

            file.Sync();
        }

        public void DropCache() => fileSystem.CacheDrops++;

        public void Dispose() { }
    }
}
