using RxRaft.Links;
using static RxRaft.Links.AdmissionEffect;
using static RxRaft.Links.AdmissionInput;

namespace RxRaft.Tests;

public sealed class AdmissionTests
{
    private ReducerRun<Admission, AdmissionInput, AdmissionEffect> run = Start(slots: 1);

    [Fact]
    public void Handshake_begins_only_with_the_first_bytes()
    {
        Assert.Empty(run.When(new Accepted(0, "a")));
        Assert.Equal([new ShakeHands(0)], run.When(new BytesArrived(0)));
    }

    [Fact]
    public void Silent_connection_times_out()
    {
        run.Given(new Accepted(0, "a"));

        Assert.Equal([(2_000, new TimeOut(0, "Nothing arrived within 00:00:02"))], run.WaitUntil(9_000));
    }

    [Fact]
    public void Handshake_has_the_whole_timeout_from_its_beginning()
    {
        GivenReady("ab");
        run.WaitUntil(500);
        run.Given(new Left(0));

        Assert.Equal([(2_500, new TimeOut(1, "The handshake was not complete within 00:00:02"))], run.WaitUntil(9_000));
    }

    [Fact]
    public void One_waiting_connection_closes_one_handshake_after_half_of_the_timeout()
    {
        run = Start(slots: 2);
        GivenReady("abc");

        Assert.True(run.WaitUntil(1_999) is [(1_000, Evict { Connection: 0 })]);
    }

    [Fact]
    public void Closed_handshake_keeps_its_slot_until_it_has_left()
    {
        GivenReady("ab");
        run.WaitUntil(9_000);

        Assert.Equal([new ShakeHands(1)], run.When(new Left(0)));
    }

    [Theory]
    [InlineData("aaa", 0)]
    [InlineData("abc", 0)]
    [InlineData("abb", 1)]
    [InlineData("abccbb", 1)]
    [InlineData("abccb", 1)]
    public void Oldest_connection_of_the_host_with_the_most_is_closed(string hosts, int closed)
    {
        var last = hosts.Length - 1;
        run = Start(slots: 1, maxWaiting: last);
        for (var i = 0; i < last; i++) run.Given(new Accepted(i, $"{hosts[i]}"));

        var effects = run.When(new Accepted(last, $"{hosts[last]}"));

        Assert.Equal(closed, Assert.IsType<Evict>(Assert.Single(effects)).Connection);
    }

    [Theory]
    [InlineData("xa", "aa", 1)]
    [InlineData("xaab", "bbaa", 1)]
    [InlineData("xab", "cba", 0)]
    public void Newest_connection_of_the_host_with_the_fewest_handshakes_is_next(string running, string waiting, int next)
    {
        run = Start(slots: running.Length);
        GivenReady(running + waiting);

        Assert.Equal([new ShakeHands(running.Length + next)], run.When(new Left(0)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(int.MaxValue)]
    public void Cost_of_a_connection_hardly_grows_with_the_number_that_wait(int hosts)
    {
        var (few, many) = (MeasureBytes(waiting: 100), MeasureBytes(waiting: 3_200));

        Assert.InRange(many, 1, 3 * few);

        // Allocations, because they do not depend on the load of the machine.
        long MeasureBytes(int waiting)
        {
            run = Start(slots: 1, maxWaiting: waiting);
            for (var id = 0; id < waiting; id++) run.Given(new Accepted(id, $"{id % hosts}"));
            run.Given(new BytesArrived(0));

            var before = GC.GetAllocatedBytesForCurrentThread();
            for (var id = waiting; id < waiting + 100; id++)
                run.Given(new Accepted(id, $"{id % hosts}"), new BytesArrived(id), new Left(id - 1), new Tick());
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static ReducerRun<Admission, AdmissionInput, AdmissionEffect> Start(int slots, int maxWaiting = 10) =>
        new(new(slots, maxWaiting, Ms(2_000)), new Tick());

    /// <summary>Each letter is the host of a connection that has sent bytes.</summary>
    private void GivenReady(string hosts)
    {
        for (var i = 0; i < hosts.Length; i++) run.Given(new Accepted(i, $"{hosts[i]}"), new BytesArrived(i));
    }
}
