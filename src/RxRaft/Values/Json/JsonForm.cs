namespace RxRaft;

/// <summary>How much of a value its JSON keeps.</summary>
internal enum JsonForm
{
    /// <summary>The usual JSON, which any program can read.</summary>
    Plain,

    /// <summary>For commands, results, arguments and answers: plain, except where that would change the value.</summary>
    /// <remarks>See <see cref="MessageNotes"/>.</remarks>
    Message,

    /// <summary>It also keeps the class of a collection behind an interface.</summary>
    State,
}
