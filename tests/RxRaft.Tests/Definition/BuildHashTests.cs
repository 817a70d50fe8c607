using System.Collections.Generic;

namespace RxRaft.Tests;

public sealed class BuildHashTests
{
    [Fact]
    public void Equal_programs_have_the_same_build_whatever_their_processes_have_done()
    {
        var (used, fresh) = (new Machine(limit: 5, new(Rate: 1)), new Machine(limit: 5, new(Rate: 1)));

        used.Use();

        Assert.Equal(Compute(fresh), Compute(used));
    }

    [Fact]
    public void Settings_of_a_state_machine_are_part_of_the_build()
    {
        var build = Compute(new Machine(limit: 5, new(Rate: 1)));

        Assert.NotEqual(build, Compute(new Machine(limit: 6, new(Rate: 1))));
        Assert.NotEqual(build, Compute(new Machine(limit: 5, new(Rate: 2))));
    }

    [Fact]
    public void Node_without_state_machines_has_no_build() => Assert.Equal(0u, BuildHash.Compute([], includesCode: true, release: 0));

    private static uint Compute(Machine machine) => BuildHash.Compute([machine], includesCode: true, release: 0);

    private sealed record Prices(decimal Rate);

    [RaftCommand("touch")]
    private sealed record Touch : ICommand<decimal, bool>
    {
        public (decimal State, bool Result) Apply(decimal state, ApplyContext context) => (state, true);
    }

    private sealed class Machine(int limit, Prices prices) : RaftStateMachine<decimal>(commandTypes: [typeof(Touch)])
    {
        private readonly List<string> log = [];
        private readonly Guid instance = Guid.NewGuid();
        private readonly DateTime start = DateTime.UtcNow;
        private int uses;

        public override decimal InitialState => limit * prices.Rate;

        public void Use() => log.Add($"{instance} {start} {++uses} {Contract.HighestLevel}");
    }
}
