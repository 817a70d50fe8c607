namespace RxRaft;

/// <summary>Where the bytes of a value come from. Only for stored data has the cluster checked the contract of the writer.</summary>
internal enum ValueSource
{
    /// <summary>A log or a snapshot. Unknown members are skipped, and missing ones get their defaults.</summary>
    Storage,

    /// <summary>A command or an argument of a client. Unknown members are refused.</summary>
    Request,

    /// <summary>A reply of a node. Each member that the type always writes must be present.</summary>
    Answer,
}

/// <summary>A serializer with stricter rules for requests and answers, and a conversion of its bytes for older readers.</summary>
internal interface IMessageSerializer<out T>
{
    T Read(ReadOnlyMemory<byte> bytes, ValueSource source);

    /// <summary>Converts its bytes to <see cref="JsonForm.Plain"/>. Returns the same memory if they have that form.</summary>
    ReadOnlyMemory<byte> ToPlain(ReadOnlyMemory<byte> bytes);

    /// <summary>Returns whether its bytes are nested more deeply than the nodes of library level 1 can read.</summary>
    bool IsTooDeepForLevel1(ReadOnlyMemory<byte> bytes);
}

/// <summary>Calls an <see cref="IMessageSerializer{T}"/>. A serializer of the application has one format for all purposes.</summary>
internal static class MessageSerializers
{
    public static T Read<T>(this ISerializer<T> serializer, ReadOnlyMemory<byte> bytes, ValueSource source) =>
        serializer is IMessageSerializer<T> messages ? messages.Read(bytes, source) : serializer.Deserialize(bytes);

    /// <inheritdoc cref="ValueSource.Request"/>
    public static T ReadRequest<T>(this ISerializer<T> serializer, ReadOnlyMemory<byte> bytes) =>
        serializer.Read(bytes, ValueSource.Request);

    /// <inheritdoc cref="ValueSource.Answer"/>
    public static T ReadAnswer<T>(this ISerializer<T> serializer, ReadOnlyMemory<byte> bytes) => serializer.Read(bytes, ValueSource.Answer);

    /// <inheritdoc cref="IMessageSerializer{T}.ToPlain"/>
    public static ReadOnlyMemory<byte> ToPlain<T>(this ISerializer<T> serializer, ReadOnlyMemory<byte> bytes) =>
        serializer is IMessageSerializer<T> messages ? messages.ToPlain(bytes) : bytes;

    /// <inheritdoc cref="IMessageSerializer{T}.IsTooDeepForLevel1"/>
    public static bool IsTooDeepForLevel1<T>(this ISerializer<T> serializer, ReadOnlyMemory<byte> bytes) =>
        serializer is IMessageSerializer<T> messages && messages.IsTooDeepForLevel1(bytes);

    /// <summary>Returns the serializer for a command, result, argument or answer, given the one that the application has chosen.</summary>
    public static ISerializer<T> ForMessages<T>(this ISerializer<T> serializer) =>
        serializer is SystemTextJsonSerializer<T> json ? json.ForMessages() : serializer;
}
