<!-- What a trimmed program must keep, because the binder of the configuration reaches it only by reflection. -->
<linker>
  <assembly fullname="RxRaft.Hosting">
    <type fullname="RxRaft.Hosting.*Options" />
  </assembly>
</linker>
