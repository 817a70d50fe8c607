namespace RxRaft.Tests;

/// <summary>§6.3: commands with the same idempotency key are applied once.</summary>
public class KeyedResultsTests
{
    [Theory]
    [InlineData(100, "a")]
    [InlineData(101, "aa")]
    public void Key_is_remembered_until_its_lifetime_has_elapsed(int elapsed, string expected)
    {
        var command = TextStateMachine.CreateCommand(SessionId.None, 1, "a") with { Key = new(7, Ms(100), MaxKeys: 1) };
        var first = ReplicatedState.CreateInitial(TextStateMachine.Instance).Apply(command).Replica;

        Assert.Equal(expected, first.Apply(command with { TimeSincePrevious = Ms(elapsed) }).Replica.State);
    }
}
