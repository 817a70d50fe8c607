using RxRaft.Links;
using static RxRaft.Links.CreditEffect;
using static RxRaft.Links.CreditInput;

namespace RxRaft.Tests;

public sealed class CreditsTests
{
    private readonly ReducerRun<Credits, CreditInput, CreditEffect> run = new(Credits.Start(Ms(100), Time(0)), new Tick(Traffic.None));

    [Theory]
    [InlineData(16_383, 1)]
    [InlineData(16_384, 2)]
    [InlineData(int.MaxValue, 1_024)]
    public void Cost_grows_with_the_size_but_every_request_fits_alone(int bytes, int cost)
    {
        Assert.Equal((cost, true), (Credits.GetCost(bytes), Credits.Fits(cost, inUse: 0)));
    }

    [Fact]
    public void Silent_client_times_out()
    {
        Assert.Equal([(100, TimeOut)], run.WaitUntil(100));
    }

    [Fact]
    public void Reading_resumes_only_when_the_request_fits()
    {
        run.Given(new Exhausted(Cost: 2));

        Assert.Empty(run.When(new Returned(InUse: 1_087)));
        Assert.Equal([ResumeReading], run.When(new Returned(InUse: 1_086)));
    }

    [Fact]
    public void Node_that_does_not_read_sends_statuses_until_the_timeout()
    {
        run.Given(new Exhausted(Cost: 2));

        Assert.Equal([(50, SendStatus), (100, SendStatus), (150, TimeOut)], run.WaitUntil(150));
    }

    [Fact]
    public void Returned_credit_restarts_the_timeout()
    {
        run.Given(new Exhausted(Cost: 2));
        run.WaitUntil(100);
        run.Given(new Returned(InUse: 1_087));

        Assert.Equal([(150, SendStatus), (200, SendStatus), (250, TimeOut)], run.WaitUntil(250));
    }

    [Theory]
    [InlineData(49, 0, false)]
    [InlineData(50, 0, true)]
    [InlineData(50, 1, false)]
    public void Bytes_that_get_no_reply_for_a_while_get_a_status(int time, int replies, bool getsStatus)
    {
        run.WaitUntil(time);

        Assert.Equal(getsStatus, run.When(new BytesRead(replies)) is [SendStatus]);
    }
}
