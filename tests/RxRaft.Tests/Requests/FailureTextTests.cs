using System.Collections.Generic;
using System.Net;
using System.Net.Http;
using System.Reactive.Linq;
using System.Text;
using System.Text.Json;

namespace RxRaft.Tests;

/// <summary>What logs, alarms and traces say about an exception or a command.</summary>
public sealed class FailureTextTests
{
    private static readonly string Secret = $"{Guid.NewGuid()}";

    [Fact]
    public void Literal_message_is_shown() => Assert.Equal(
        "InvalidOperationException: The name is taken", FailureText.Describe(new InvalidOperationException("The name is taken")));

    [Fact]
    public void Message_of_a_library_that_quotes_a_key_is_left_out()
    {
        var failure = Assert.Throws<KeyNotFoundException>(() => new Dictionary<string, int>()[Secret]);

        Assert.Equal("KeyNotFoundException, whose message may quote data", FailureText.Describe(failure));
    }

    [Fact]
    public void Causes_are_named_up_to_the_first_message_without_data() => Assert.Equal(
        "FormatException, caused by TimeoutException: too slow",
        FailureText.Describe(new FormatException(Secret, new TimeoutException("too slow", new FormatException(Secret)))));

    [Fact]
    public void Own_message_does_not_repeat_that_of_its_cause() => Assert.Equal(
        "SerializationLossException: Token cannot be written: FormatException, whose message may quote data",
        FailureText.Describe(new SerializationLossException($"Token cannot be written: {Secret}", new FormatException(Secret))));

    [Fact]
    public void Failed_snapshot_does_not_quote_the_state()
    {
        var failure = new SerializationLossException($"the state cannot be read back: {Secret}", new FormatException(Secret));

        Assert.Equal(
            new Input.SnapshotFailed("the state cannot be read back: FormatException, whose message may quote data"),
            Observable.Throw<Snapshot>(failure).ToInput().Wait());
    }

    [Fact]
    public void Status_of_a_failed_call_is_shown() => Assert.StartsWith(
        "HttpRequestException (status 502)",
        FailureText.Describe(new HttpRequestException(Secret, inner: null, HttpStatusCode.BadGateway)), StringComparison.Ordinal);

    [Fact]
    public void Type_that_does_not_fit_its_JSON_is_shown_without_the_keys_in_the_path()
    {
        var failure = Assert.Throws<JsonException>(() => JsonSerializer.Deserialize<Dictionary<string, int>>($$"""{"{{Secret}}":true}"""));

        Assert.Contains("System.Int32", FailureText.Describe(failure), StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, FailureText.Describe(failure), StringComparison.Ordinal);
    }

    [Fact]
    public void Exception_for_a_logger_has_the_stack_trace_and_no_data()
    {
        var failure = Assert.Throws<TimeoutException>(void () => throw new TimeoutException("too slow", new FormatException(Secret)));

        var redacted = FailureText.Redact(failure);

        Assert.Null(redacted.InnerException);
        Assert.DoesNotContain(Secret, $"{redacted}", StringComparison.Ordinal);
        Assert.Contains(nameof(Exception_for_a_logger_has_the_stack_trace_and_no_data), $"{redacted}", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"sign-up":{"Token":"private"}}""", "'sign-up'"), InlineData(""" { "sign-up" : private}""", "'sign-up'")]
    [InlineData("""{"a\nb":1}""", "'a b'"), InlineData("""{"\ud800":1}""", "no name")]
    [InlineData("private", "no name"), InlineData("""["private"]""", "no name"), InlineData("", "no name")]
    public void Command_is_described_by_its_name_alone(string bytes, string expected) =>
        Assert.Equal(expected, CommandText.GetName(Encoding.UTF8.GetBytes(bytes)));
}
