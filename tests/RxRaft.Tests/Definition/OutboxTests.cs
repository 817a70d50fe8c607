using System.Buffers;
using System.Linq;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RxRaft;

public sealed class OutboxTests
{
    private static readonly Outbox<string> Empty = new("mail-2");

    [Fact]
    public void Keys_name_the_outbox_the_command_and_the_item_within_it()
    {
        var outbox = Empty.Add("a", At(7, 9)).Add("b", At(7, 9)).Add("c", At(7, 10)).Add("after a restore", At(1000, 10));

        Assert.Equal(["mail-2-7-9-0", "mail-2-7-9-1", "mail-2-7-10-0", "mail-2-1000-10-0"], outbox.Items.Select(item => item.Key));
        Assert.All(outbox.Items, item => Assert.Equal(outbox.Items.Remove(item), outbox.Remove(item.Key).Items));
    }

    [Theory]
    [InlineData("mail-2-7-9-1")]
    [InlineData("other-7-9-0")]
    [InlineData("")]
    public void Unknown_key_removes_nothing(string key)
    {
        var outbox = Empty.Add("a", At(7, 9));

        Assert.Same(outbox, outbox.Remove(key));
    }

    [Fact]
    public void Invalid_name_and_items_out_of_order_are_refused()
    {
        Assert.Throws<ArgumentException>("name", () => new Outbox<string>("a b"));
        var items = Empty.Add("a", At(1, 1)).Add("b", At(1, 2)).Items;
        Assert.Throws<ArgumentException>("items", () => new Outbox<string>("a", items.Reverse()));
    }

    [Fact]
    public void Item_with_a_default_value_is_read_although_the_options_omit_defaults()
    {
        var options = new JsonSerializerOptions { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault };
        var serializer = new SystemTextJsonSerializer<OutboxItem<int>>(options);
        var (item, bytes) = (new OutboxItem<int> { Key = "mail-1-1-0", Value = 0 }, new ArrayBufferWriter<byte>());

        serializer.Serialize(item, bytes);

        Assert.Equal(item, serializer.Deserialize(bytes.WrittenMemory));
    }

    [Fact]
    public void Context_of_a_unit_test_has_the_first_feature_level() =>
        Assert.Equal((1, 2), (default(ApplyContext).FeatureLevel, new ApplyContext { FeatureLevel = 2 }.FeatureLevel));

    private static ApplyContext At(ulong term, ulong index) => new() { Term = new(term), Index = new(index) };
}
