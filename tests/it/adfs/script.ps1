# Runs WatchwordAdfs.ps1 against a farm of two servers that exists only here.
#
# Real are the order of the steps, the compilation, the strong name, the functions as remoting sends them, and the
# adapter's own test of the nodes. AD FS's commands, services, DPAPI and the global assembly cache are stand-ins.
param([string] $Unpacked)

$file = Join-Path $Unpacked 'WatchwordAdfs.ps1'
$errors = $null
$tree = [Management.Automation.Language.Parser]::ParseFile($file, [ref] $null, [ref] $errors)
if ($errors) { throw "$errors" }
# Windows PowerShell reads a file without a byte order mark in the machine's code page.
if ([IO.File]::ReadAllBytes($file) -gt 127) { throw 'the script is not ASCII' }
$newer = $tree.FindAll({ $args[0].GetType().Name -in 'TernaryExpressionAst', 'PipelineChainAst', 'TypeDefinitionAst' }, $true)
if ($newer -or $tree.Extent.Text -match '::new\(|\?\?') { throw 'PowerShell 4 does not know this syntax' }
'the parser accepts the script'

. $file
$env:COMPUTERNAME = 'ADFS1'
$adfs = @{ Role = 'PrimaryComputer'; Type = $null; Json = $null; Second = @('AzureMfaServerAuthentication'); Primary = @('Forms'); Down = ''; Syncs = 0 }
$steps = New-Object Collections.ArrayList

function Enter-Server([string] $Name) { $env:ProgramFiles = Join-Path $env:windir "../$Name" }
function Add-Step([string] $Step) { [void] $steps.Add($Step) }
function Get-Here { Split-Path $env:ProgramFiles -Leaf }

function Assert-Administrator {}
function Get-AdfsSyncProperties {
    $role = if ((Get-Here) -eq 'adfs2') { 'SecondaryComputer' } else { $adfs.Role }
    [pscustomobject]@{ Role = $role; PrimaryComputerName = 'adfs0'; PollDuration = 300; LastSyncTime = $adfs.Syncs }
}
# The secondary syncs only while the script waits.
function Start-Sleep { $adfs.Syncs += 1; Add-Step sync }
function Get-AdfsFarmInformation { [pscustomobject]@{ FarmNodes = 'adfs2.example.org', [pscustomobject]@{ FQDN = 'adfs1.example.org' } } }
function Get-AdfsProperties { [pscustomobject]@{ HostName = 'localhost' } }
function Get-AdfsAuthenticationProvider { if ($adfs.Type) { [pscustomobject]@{ Name = 'Watchword' } } }
function Get-AdfsGlobalAuthenticationPolicy {
    [pscustomobject]@{
        AdditionalAuthenticationProvider = $adfs.Second
        PrimaryIntranetAuthenticationProvider = @('Windows')
        PrimaryExtranetAuthenticationProvider = $adfs.Primary
    }
}
function Set-AdfsGlobalAuthenticationPolicy($AdditionalAuthenticationProvider) {
    $adfs.Second = $AdditionalAuthenticationProvider
    Add-Step "policy $AdditionalAuthenticationProvider".Trim()
}
function Register-AdfsAuthenticationProvider($Name, $TypeName, $ConfigurationFilePath) {
    $adfs.Type, $adfs.Json = $TypeName, (Get-Content $ConfigurationFilePath -Raw)
    Add-Step register
}
function Unregister-AdfsAuthenticationProvider { $adfs.Type = $null; Add-Step unregister }
function Import-AdfsAuthenticationProviderConfigurationData($Name, $FilePath) { $adfs.Json = Get-Content $FilePath -Raw; Add-Step import }
function Export-AdfsAuthenticationProviderConfigurationData($Name, $FilePath) { Set-Content $FilePath $adfs.Json }
function Get-Service { [pscustomobject]@{ Status = 'Running'; DependentServices = @() } }
function Stop-Service {}
function Start-Service([string] $Name) { if ($Name) { Add-Step "restart $(Get-Here)" } }
function Read-Host { Add-Step prompt; ConvertTo-SecureString " $env:KEY " -AsPlainText -Force }
function Invoke-Command($ComputerName, $ArgumentList, $ScriptBlock) {
    if ($ComputerName -eq $adfs.Down) { throw "WinRM cannot reach $ComputerName" }
    Enter-Server $ComputerName.Split('.')[0]
    try { & $ScriptBlock @ArgumentList } finally { Enter-Server adfs1 }
}

function Get-AssemblyPath { Get-Item (Join-Path (Get-Folder) '*.dll') -ErrorAction SilentlyContinue | ForEach-Object { $_.FullName } }
function Set-Credential($Secret, $Thumbprint) {
    New-Item (Join-Path (Get-Folder) 'key.bin') -Value (Get-ClearText $Secret) -Force | Out-Null
    Add-Step "key $(Get-Here)"
}
function Install-Assembly([byte[]] $Assembly, [byte[]] $SigningKey) {
    [IO.File]::WriteAllBytes((Join-Path (Get-Folder) 'Watchword.Adfs.dll'), $Assembly)
    [IO.File]::WriteAllBytes((Join-Path (Get-Folder) 'Watchword.Adfs.snk'), $SigningKey)
    Add-Step "install $(Get-Here)"
}
function Uninstall-Assembly { Remove-Item (Get-Folder) -Recurse; Add-Step "uninstall $(Get-Here)" }
# Only Windows opens the stored key.
function Get-ClearText([securestring] $Secret) {
    if ($Secret) { return (New-Object Net.NetworkCredential '', $Secret).Password.Trim() }
    Get-Content (Join-Path (Get-Folder) 'key.bin')
}

# Runs the script with these parameters. It must make exactly these steps, and say this.
function Test-Run([hashtable] $Given, [string] $Expected, [string] $Says) {
    $steps.Clear()
    $Given.Keys | ForEach-Object { Set-Variable $_ $Given[$_] }
    $said = & { try { Invoke-Action } catch { "error: $($_.Exception.GetBaseException().Message)" } } 6>&1 | Out-String -Width 400
    "$($Given.Action): $($steps -join ', ')`n$($said.TrimEnd() -replace '(?m)^', '    ')"
    if (($steps -join ', ') -ne $Expected -or $said -notmatch $Says) { throw "expected: $Expected, and $Says" }
    if ($said.Contains($env:KEY)) { throw 'the key was printed' }
}

Enter-Server adfs1
$wrong = ConvertTo-SecureString wrong -AsPlainText -Force
Test-Run @{ Action = 'Check' } '' 'error: The adapter is not installed'
Test-Run @{ Action = 'Upgrade' } '' 'error: The adapter is not installed'
Test-Run @{ Action = 'Install'; Key = $wrong } '' '(?s)does not know the key.*Nothing was changed'
& $env:WATCHWORD application add adfs other --federation-service other.example.org 2>&1 | Out-Null
$other = & $env:WATCHWORD key add other 2>$null | ConvertTo-SecureString -AsPlainText -Force
Test-Run @{ Action = 'Install'; Key = $other } '' '(?s)not of the same application.*Nothing was changed'
Test-Run @{ Action = 'Install'; Proxies = 'wap1' } 'prompt' 'error: The proxy "wap1" must be written as an IP address'
$adfs.Role = 'SecondaryComputer'
Test-Run @{ Action = 'Install' } '' 'error: Run the script on the primary server, adfs0'
$adfs.Role, $adfs.Down = 'PrimaryComputer', 'adfs2.example.org'
Test-Run @{ Action = 'Install' } '' 'error: WinRM cannot reach'
$adfs.Down = ''

Test-Run @{ Action = 'Install'; Proxies = '192.0.2.8,192.0.2.9' } ('prompt, key adfs1, install adfs1, key adfs2, install adfs2, ' +
    'register, sync, restart adfs1, restart adfs2, policy AzureMfaServerAuthentication Watchword') '(?s)only by its fingerprint.*Done'
if ($adfs.Type -notmatch '^Watchword.Adfs.Adapter, Watchword.Adfs, Version=1.0.0.0, Culture=neutral, PublicKeyToken=\w{16}$') { throw $adfs.Type }
if ($adfs.Json.Contains($env:KEY)) { throw 'AD FS has got the key' }
Test-Run @{ Action = 'Check' } '' '(?s)^(?!.*(failed|error)).*ok +adfs2.example.org, adapter'

Test-Run @{ Action = 'Upgrade'; Key = $wrong } '' 'Nothing was changed'
Test-Run @{ Action = 'Upgrade' } 'import, sync, install adfs1, install adfs2' 'Done'
if (-not $adfs.Type.EndsWith([Reflection.AssemblyName]::GetAssemblyName((Get-AssemblyPath)).FullName)) { throw 'the strong name has changed' }
if ("$(($adfs.Json | ConvertFrom-Json).proxies)" -ne '192.0.2.8 192.0.2.9') { throw "the proxies are lost: $($adfs.Json)" }

$adfs.Down = 'adfs2.example.org'
Test-Run @{ Action = 'Check' } '' '(?s)failed +adfs2.example.org.*error: The check has failed'
Test-Run @{ Action = 'Remove' } '' 'error: WinRM cannot reach'
$adfs.Down, $adfs.Primary, $adfs.Second = '', @('Watchword'), @('Forms')
Test-Run @{ Action = 'Install' } 'import, sync, install adfs1, install adfs2' 'Done'
Test-Run @{ Action = 'Check' } '' '(?s)^(?!.*(failed|error)).*warning +farm, policy'
$adfs.Second = @('Forms', 'Watchword')
Test-Run @{ Action = 'Check' } '' '(?s)failed +farm, policy: Watchword is both.*error: The check has failed'
Test-Run @{ Action = 'Install' } '' '(?s)error: Watchword is both.*Nothing was changed'
Test-Run @{ Action = 'Upgrade' } 'import, sync, install adfs1, install adfs2' '(?s)Watchword is both.*Done'
$adfs.Second = @('Forms')
& $env:WATCHWORD application edit farm --after-password yes | Out-Null
Test-Run @{ Action = 'Check' } '' '(?s)a name alone can be enough.*error: The check has failed'
Test-Run @{ Action = 'Remove' } '' 'error: Watchword is a primary authentication method'
$adfs.Primary, $adfs.Second = @('Forms'), @('Watchword')
Test-Run @{ Action = 'Remove' } '' 'error: Watchword is the only second factor'
Test-Run @{ Action = 'Remove'; Force = $true } 'policy, unregister, sync, uninstall adfs1, uninstall adfs2' 'Done'

# As a whole, it says where it belongs and fails.
$said = pwsh -NoProfile -File $file Install
if ($LASTEXITCODE -ne 1) { throw "it has not failed: $said" }
exit 0
