namespace RxRaft.Tests;

public sealed class MetadataEncodingTests
{
    [Fact]
    public void Stored_metadata_keeps_the_abandoned_and_the_replaced_disks()
    {
        var metadata = OldCluster.OldCopy with { ReplacedDisks = Seq(new DiskId(5), new DiskId(ulong.MaxValue)) };

        Assert.Equal(metadata, MetadataEncoding.FromProto(MetadataEncoding.ToProto(metadata)));
    }
}
