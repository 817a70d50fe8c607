using RxRaft.Links;

namespace RxRaft.Tests;

public sealed class LivenessTests
{
    private static readonly Liveness SilentOnce = Liveness.Start(Ms(50), Time(0)).Sample(Traffic.None, Time(50));

    [Fact]
    public void Samples_are_due_at_multiples_of_the_interval()
    {
        Assert.Equal(Time(150), Liveness.Start(Ms(50), Time(123)).NextSample);
    }

    [Fact]
    public void Pause_of_this_process_counts_as_one_interval()
    {
        Assert.Equal(Ms(100), SilentOnce.Sample(Traffic.None, Time(60_000)).Silence);
    }

    [Fact]
    public void Early_sample_does_not_prolong_a_silence()
    {
        Assert.Equal(Ms(50), SilentOnce.Sample(Traffic.None, Time(99)).Silence);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(0, true)]
    public void Bytes_end_a_silence_also_before_they_are_read(int read, bool areWaiting)
    {
        Assert.Equal(Ms(0), SilentOnce.Sample(new() { BytesReceived = read, IsReaderBehind = areWaiting }, Time(100)).Silence);
    }

    [Theory]
    [InlineData(0, 50)]
    [InlineData(1, 0)]
    public void Write_stalls_only_without_progress(int sent, int stall)
    {
        var writing = SilentOnce.Sample(new() { IsWriting = true }, Time(100));

        Assert.Equal(Ms(stall), writing.Sample(new() { IsWriting = true, BytesSent = sent }, Time(150)).WriteStall);
    }
}
