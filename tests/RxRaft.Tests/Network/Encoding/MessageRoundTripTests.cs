using System.Collections.Concurrent;
using System.Linq;
using CsCheck;

namespace RxRaft.Tests;

/// <summary>Encodes random messages with <see cref="MessageWriter"/> and decodes them with <see cref="MessageReader"/>.</summary>
public sealed class MessageRoundTripTests
{
    [Fact]
    public void Decoded_messages_equal_the_encoded_ones() => GeneratedMessages.Message.Array[1, 5].Sample(messages =>
    {
        var decoded = TestFrames.Decode(TestFrames.Encode(messages));
        Assert.Equal(messages.Length, decoded.Count);
        Assert.All(
            messages.Zip(decoded), pair => Assert.True(GeneratedMessages.AreEqual(pair.Item1, pair.Item2!), $"{pair.Item1}\n{pair.Item2}"));
    }, iter: 3_000);

    [Fact]
    public void Messages_are_decoded_from_memory_segments_of_any_size() =>
        Gen.Select(GeneratedMessages.Message.Array[1, 3], Gen.Int[1, 200]).Sample((messages, segmentSize) =>
        {
            var decoded = TestFrames.Decode(TestFrames.Split(TestFrames.Encode(messages), segmentSize));
            Assert.All(messages.Zip(decoded), pair => Assert.True(GeneratedMessages.AreEqual(pair.Item1, pair.Item2!)));
        }, iter: 1_000);

    [Fact]
    public void Generator_creates_messages_of_every_type()
    {
        var generated = new ConcurrentDictionary<string, int>();
        GeneratedMessages.Message.Sample(message => { generated[message.GetType().Name] = 1; }, iter: 2_000);

        var types = typeof(RaftMessage).GetNestedTypes().Where(type => type.IsSubclassOf(typeof(RaftMessage)));
        Assert.Equal(types.Select(type => type.Name).Order(), generated.Keys.Order());
    }
}
