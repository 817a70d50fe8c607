using System.IO;
using System.Text;

namespace RxRaft.TestSupport;

/// <summary>The files of the repository in which this program was built.</summary>
public static class SourceTree
{
    /// <summary>The full path of the folder with RxRaft.sln.</summary>
    /// <exception cref="IOException">The program was copied out of the repository.</exception>
    public static string Root => field ??= FindRoot(new(AppContext.BaseDirectory));

    /// <summary>Writes a generated file again if the environment has <c>RXRAFT_ACCEPT=1</c>. Its test then reads it as usual.</summary>
    /// <remarks>These files are also pages and lessons. Verify 31.12.5 would put <c>.verified</c> into their names.</remarks>
    public static void UpdateIfAccepted(string path, Func<byte[]> generate)
    {
        if (Environment.GetEnvironmentVariable("RXRAFT_ACCEPT") == "1") File.WriteAllBytes(path, generate());
    }

    /// <inheritdoc cref="UpdateIfAccepted(string, Func{byte[]})"/>
    public static void UpdateIfAccepted(string path, string text) => UpdateIfAccepted(path, () => Encoding.UTF8.GetBytes(text));

    private static string FindRoot(DirectoryInfo? folder) =>
        folder is null ? throw new IOException($"RxRaft.sln is in no directory above {AppContext.BaseDirectory}")
        : File.Exists(Path.Combine(folder.FullName, "RxRaft.sln")) ? folder.FullName
        : FindRoot(folder.Parent);
}
