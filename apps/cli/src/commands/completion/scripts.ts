/**
 * The completion script for each shell. The scripts get their candidates from `askee completion`, so they stay valid after an
 * update. The first line of that command's output names the fallback for when there are no candidates: files, directories or
 * nothing. Each further line holds a candidate, a tab and a description.
 */
export const COMPLETION_SCRIPTS = {
  bash: `# Completion for askee. In ~/.bashrc: eval "$(askee completion bash)"
_askee() {
  local word=$2 before=() i fallback value rest
  [[ $word == = ]] && word=
  for ((i = 1; i < COMP_CWORD; i++)); do before+=("--before=\${COMP_WORDS[i]}"); done
  COMPREPLY=()
  {
    read -r fallback
    while IFS=$'\\t' read -r value rest; do COMPREPLY+=("$value"); done
  } < <(askee completion bash "--word=$word" "\${before[@]}" 2>/dev/null)
  # Bash 3, as on macOS, has no compopt and always falls back to files.
  case $fallback in
    directories) compopt +o default -o dirnames 2>/dev/null ;;
    nothing) compopt +o default 2>/dev/null ;;
  esac
  return 0
}
complete -o default -F _askee askee`,

  zsh: `#compdef askee
# Completion for askee. In ~/.zshrc, after compinit: source <(askee completion zsh)
_askee() {
  local -a lines candidates before
  local line
  before=("\${(@Q)words[2,CURRENT-1]}")
  lines=("\${(@f)$(askee completion zsh "--word=$PREFIX" "\${before[@]/#/--before=}" 2>/dev/null)}")
  for line in "\${(@)lines[2,-1]}"; do
    candidates+=("\${\${line/$'\\t'/:}%:}")
  done
  if (( $#candidates )); then
    _describe askee candidates
    return
  fi
  [[ $PREFIX == --*=* ]] && compset -P 1 '*='
  case $lines[1] in
    files) _files ;;
    directories) _files -/ ;;
  esac
}
if [[ $funcstack[1] == _askee ]]; then _askee "$@"; else compdef _askee askee; fi`,

  fish: `# Completion for askee: askee completion fish > ~/.config/fish/completions/askee.fish
function __askee_complete
    set -l before (commandline -opc)
    set -e before[1]
    set -l word (commandline -ct)
    set -l lines (askee completion fish "--word=$word" --before=$before 2>/dev/null)
    switch "$lines[1]"
        case files
            __fish_complete_path "$word"
        case directories
            __fish_complete_directories "$word"
    end
    set -e lines[1]
    string join \\n -- $lines
end
complete -c askee -f -a '(__askee_complete)'`,

  powershell: `# Completion for askee. In $PROFILE: askee completion powershell | Out-String | Invoke-Expression
Register-ArgumentCompleter -Native -CommandName askee -ScriptBlock {
  param($word, $command, $cursor)
  $before = @($command.CommandElements | Select-Object -Skip 1 |
    Where-Object { $_.Extent.EndOffset -lt $cursor } | ForEach-Object { "--before=$($_.Extent.Text)" })
  # askee may be a batch file, for which cmd.exe would interpret these characters. No candidate has one.
  $words = @("--word=$word") + $before | ForEach-Object { $_ -replace '[&|<>^%!"\\r\\n]', '_' }
  # Without candidates, PowerShell completes paths.
  askee completion powershell $words 2>$null | Select-Object -Skip 1 | ForEach-Object {
    $value, $description = $_ -split '\\t', 2
    if (-not $description) { $description = $value }
    [System.Management.Automation.CompletionResult]::new($value, $value, 'ParameterValue', $description)
  }
}`,
}
