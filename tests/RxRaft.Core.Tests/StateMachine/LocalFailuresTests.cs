namespace RxRaft.Tests;

/// <summary>Exceptions that depend on the machine must not become results.</summary>
public class LocalFailuresTests
{
    [Fact]
    public void Wrapped_lack_of_memory_is_not_a_result() => Assert.True(LocalFailures.IsLocal(
        new AggregateException(new FormatException(), new InvalidOperationException("sorting failed", new InsufficientMemoryException()))));

    [Fact]
    public void Missing_assembly_is_not_a_result_but_a_missing_file_of_the_application_is()
    {
        Assert.True(LocalFailures.IsLocal(Record.Exception(() => System.Reflection.Assembly.Load("Not.Installed"))!));
        Assert.False(LocalFailures.IsLocal(new System.IO.FileNotFoundException("no such file in the state")));
    }
}
