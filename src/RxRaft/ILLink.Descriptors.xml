<!-- What a trimmed program must keep, because RxRaft reaches it only by reflection. -->
<linker>
  <!-- The journal writes and reads the records of the core, and a host binds its settings. Neither needs RxRaft.Links. -->
  <assembly fullname="RxRaft.Core">
    <namespace fullname="RxRaft" />
    <namespace fullname="RxRaft.Protocol" />
  </assembly>

  <assembly fullname="RxRaft">
    <type fullname="RxRaft.Recording.*Codec*" />
    <type fullname="RxRaft.CollectionConverters/*" />
    <type fullname="RxRaft.LanguageExtConverters/*" />
    <type fullname="RxRaft.CultureDependence" />
  </assembly>
</linker>
