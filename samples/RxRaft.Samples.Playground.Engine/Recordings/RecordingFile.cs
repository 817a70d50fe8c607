namespace RxRaft.Samples.Playground;

/// <summary>A file that the user has chosen.</summary>
/// <param name="name">Its name, with the folders in which it was dropped.</param>
/// <param name="content">All its bytes. They are not copied, and not trusted.</param>
public sealed class RecordingFile(string name, byte[] content)
{
    /// <summary>The name, with folders separated by '/'.</summary>
    public string Name => name;

    /// <summary>The bytes.</summary>
    public ReadOnlyMemory<byte> Content => content;
}

/// <summary>Nothing in the chosen files can be shown. The message tells the user why.</summary>
public sealed class RecordingException(string message) : Exception(message);
