<!-- The admin port has the same TLS as the other ports (HttpsLayer), so the native executable needs none of Kestrel's. -->
<linker>
  <assembly fullname="Microsoft.AspNetCore.Server.Kestrel.Core">
    <type fullname="Microsoft.AspNetCore.Server.Kestrel.Core.KestrelServer/SimpleHttpsConfigurationService">
      <method signature="Microsoft.AspNetCore.Server.Kestrel.Core.ListenOptions UseHttpsWithDefaults(Microsoft.AspNetCore.Server.Kestrel.Core.ListenOptions)" body="remove" />
    </type>
  </assembly>
</linker>
