namespace RxRaft.Hosting;

/// <summary>The command line that marks a directory for a new cluster.</summary>
public sealed class CreationCommandTests
{
    [Theory]
    [InlineData("/bin/dotnet", "Shop.dll", "/bin/dotnet Shop.dll")]
    [InlineData("/app/Shop", "/app/Shop.dll", "/app/Shop")]
    [InlineData("Shop", "Shop.dll --environment Staging --Raft:Id=1", "Shop --environment Staging --Raft:Id=1")]
    [InlineData("Shop", "Shop.dll Raft:Peers:2=db:7000", "Shop Raft:Peers:2=db:7000")]
    public void Command_repeats_the_start_of_the_process(string process, string arguments, string expected) =>
        Assert.Equal($"{expected} --create-raft-cluster", ClusterCreation.FormatCommand(process, arguments.Split(' ')));

    [Theory]
    [InlineData("--Raft:Tls:Password=secret", "--Raft:Tls:Password=...")]
    [InlineData("--Database Id=secret", "--Database ...")]
    [InlineData("-p secret", "... ...")]
    public void Command_shows_no_value_that_may_be_a_secret(string arguments, string expected) =>
        Assert.Equal(
            $"Shop {expected} --create-raft-cluster", ClusterCreation.FormatCommand("Shop", ["Shop.dll", .. arguments.Split(' ')]));

    [Theory]
    [InlineData("--create-raft-cluster --Raft:DataDirectory=data")]
    [InlineData("--create-raft-cluster=false")]
    public void Switch_must_be_the_last_argument(string arguments) =>
        Assert.Throws<ArgumentException>(() => ClusterCreation.IsRequested(arguments.Split(' ')));
}
