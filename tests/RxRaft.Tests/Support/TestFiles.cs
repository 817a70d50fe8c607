using System.IO;

namespace RxRaft.Tests;

/// <summary>Finds files with expected texts in the source directory of this project.</summary>
internal static class TestFiles
{
    /// <summary>Returns the full path of a source directory.</summary>
    /// <param name="relativePath">The path relative to the folder <c>Testing</c> of this project.</param>
    public static string GetDirectory(string relativePath) =>
        Path.Combine(SourceTree.Root, "tests", "RxRaft.Tests", "Testing", relativePath);
}
