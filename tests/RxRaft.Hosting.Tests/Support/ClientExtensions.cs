namespace RxRaft;

internal static class ClientExtensions
{
    /// <summary>Returns the object that owns the connections of a remote client.</summary>
    public static RaftClient GetOwner<TState>(this IRaftClient<TState> client) => RaftClient.Find(client)!;
}
