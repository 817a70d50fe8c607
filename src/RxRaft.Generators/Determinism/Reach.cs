namespace RxRaft.Generators;

/// <summary>The rules by which a <see cref="CallGraph"/> decides what runs. These follow all code that may run.</summary>
internal class Reach
{
    public static readonly Reach Possible = new();

    /// <summary>Whether a virtual call reaches the method of its declared class, even if no object of just that class is known.</summary>
    public virtual bool AssumesDeclaredClass => true;

    public virtual bool Enters(EntryPoint entry) => true;

    /// <summary>Whether an operation and its operands are followed.</summary>
    public virtual bool Follows(IOperation operation) => true;

    /// <summary>Whether a state machine has an object of a class that one of its fields could hold.</summary>
    public virtual bool Holds(ISymbol type) => true;
}
