namespace RxRaft;

/// <summary>How a value is compared with the copy that its bytes give, before these are used.</summary>
internal enum CopyCheck
{
    /// <summary>The declarations show that the copy is right.</summary>
    None,

    /// <summary>For a converter, serializer or setter of the application. It may leave out the cache of a library's type.</summary>
    EqualsOrContent,

    /// <summary>For a member that may be lost. <c>Equals</c> would not show that, because an entity compares only its id.</summary>
    Content,
}
