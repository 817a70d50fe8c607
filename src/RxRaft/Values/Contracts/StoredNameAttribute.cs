namespace RxRaft;

/// <summary>The name under which RxRaft stores a member or a value of an enum, so that it can be renamed in C#.</summary>
/// <param name="name">See <see cref="Name"/>.</param>
/// <remarks>It takes precedence over the attributes of System.Text.Json. Unlike them, it does not affect an HTTP API.</remarks>
[AttributeUsage(AttributeTargets.Property | AttributeTargets.Field | AttributeTargets.Parameter)]
public sealed class StoredNameAttribute(string name) : Attribute
{
    /// <summary>Exactly the name that was stored before the rename. No naming policy applies to it.</summary>
    public string Name => name;
}
