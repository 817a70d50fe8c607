namespace RxRaft;

/// <summary>One uninterrupted time in which a node holds the leader lease (§6.4.1). A lease that is regained is another object.</summary>
internal sealed class Lease(Term term)
{
    public Term Term => term;
}
