using System.IO;
using System.Linq;

namespace RxRaft.Storage;

/// <summary>Appends blocks to the last chain of a continuous backup. Not thread-safe.</summary>
/// <remarks>It never overwrites a byte that was saved: after a start or a failed write, it continues in a new file.</remarks>
internal sealed class ChainWriter : IDisposable
{
    private const long MaxFileBytes = 64 << 20;

    private readonly RealFileSystem files;
    private IFile? file;
    private long fileBytes;
    private int fileNumber;

    /// <param name="end">The last entry that the chain has, or the one after which it begins.</param>
    public ChainWriter(string path, ClusterPosition end)
    {
        (files, Path, End) = (RealFileSystem.OpenOrCreate(path), path, end);
        fileNumber = BackupChain.List(path).EntryFiles.LastOrDefault()?.Number ?? 0;
        NoteBase();
    }

    public string Path { get; }

    public ClusterPosition End { get; private set; }

    /// <summary>The latest base; null if there is none yet.</summary>
    public BaseBackup? Base { get; private set; }

    public long BaseBytes { get; private set; }

    /// <summary>About the size of the entries that a restore from that base needs.</summary>
    public long BytesSinceBase { get; private set; }

    /// <summary>Makes a block durable.</summary>
    /// <param name="block">It starts at <see cref="End"/>.</param>
    public void Append(EntryBlock block)
    {
        var bytes = block.Encode().Span;
        if (file is null || fileBytes >= MaxFileBytes) BeginFile(bytes);
        else Write(bytes);

        End = block.End;
        BytesSinceBase += bytes.Length;
    }

    /// <summary>Looks for a new base.</summary>
    public void NoteBase()
    {
        var chain = BackupChain.List(Path);
        Base = chain.Bases.LastOrDefault();
        if (Base is null) return;

        BaseBytes = new FileInfo(Base.Path).Length;
        BytesSinceBase = chain.GetFilesAfter(Base.LastIndex).Sum(entries => new FileInfo(entries.Path).Length);
    }

    /// <summary>Lets the next block begin a new file.</summary>
    public void CloseFile()
    {
        file?.Dispose();
        (file, fileBytes) = (null, 0);
    }

    public void Dispose() => CloseFile();

    private void BeginFile(ReadOnlySpan<byte> bytes)
    {
        CloseFile();
        var name = System.IO.Path.GetFileName(EntryFile.Create(Path, ++fileNumber, End.Entry.Index).Path);
        file = files.Create(name);
        try
        {
            Write(bytes);
            files.SyncDirectory();
        }
        catch (IOException)
        {
            CloseFile();
            files.Delete(name);     // otherwise a full disk would collect a file for each attempt
            throw;
        }
    }

    private void Write(ReadOnlySpan<byte> bytes)
    {
        try
        {
            file!.Write(bytes, fileBytes);
            file.Sync();
            fileBytes += bytes.Length;
        }
        catch (IOException)
        {
            CloseFile();
            throw;
        }
    }
}
