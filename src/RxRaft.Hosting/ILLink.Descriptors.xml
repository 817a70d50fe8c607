<!-- What a trimmed or native program must keep, because the binder of the configuration reaches it only by reflection. -->
<linker>
  <assembly fullname="RxRaft.Hosting">
    <type fullname="RxRaft.Hosting.*Options" />
  </assembly>

  <!-- Listed here and not in RxRaft, so that a program without a host can trim these options, and with them sockets and TLS. -->
  <assembly fullname="RxRaft">
    <type fullname="RxRaft.*Options" />
    <type fullname="RxRaft.Transport.ClientPermissions" />
  </assembly>
  <assembly fullname="RxRaft.Core">
    <type fullname="RxRaft.ProtocolOptions" />
    <type fullname="RxRaft.Limits" />
    <type fullname="RxRaft.SnapshotPolicy" />
  </assembly>
</linker>
