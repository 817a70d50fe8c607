<!-- What a trimmed program must keep, because the binder of the configuration reaches it only by reflection. -->
<linker>
  <assembly fullname="RxRaft.Hosting">
    <type fullname="RxRaft.Hosting.*Options" />
  </assembly>

  <!-- Named here, so that a program without a host does not keep sockets and TLS for them. -->
  <assembly fullname="RxRaft">
    <type fullname="RxRaft.*Options" />
  </assembly>
</linker>
