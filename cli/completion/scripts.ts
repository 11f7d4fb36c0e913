// The scripts only pass the words to `tributary __complete` and show its lines. They never evaluate either.
// The lines are in Cobra's format, which kubectl reads too: a value, a tab and a description, and last a directive.

const BASH = String.raw`# Add to ~/.bashrc: source <(tributary completion bash)
_tributary() {
  local line=${'$'}{COMP_LINE:0:COMP_POINT} words value
  read -ra words <<<"$line"
  [[ $line == *[[:space:]] ]] && words+=('')
  # Readline replaces only $2: what follows the last = or : of the word.
  local word=${'$'}{words[${'$'}{#words[@]}-1]}
  local kept=${'$'}{word%"$2"}
  COMPREPLY=()
  while IFS=$'\t' read -r value _; do
    case $value in
      :0) compopt -o default 2>/dev/null ;;
      :*) ;;
      *) COMPREPLY+=("${'$'}{value#"$kept"}") ;;
    esac
  done < <(command tributary __complete -- "${'$'}{words[@]:1}" 2>/dev/null)
}
complete -F _tributary tributary
`

const ZSH = String.raw`#compdef tributary
# Add to ~/.zshrc, after compinit: source <(tributary completion zsh)
_tributary() {
  local -a lines values
  lines=("${'$'}{(@f)$(command tributary __complete -- "${'$'}{(@)words[2,CURRENT-1]}" "$PREFIX" 2>/dev/null)}")
  if [[ ${'$'}{lines[-1]} == :0 ]]; then
    compset -P '--*='
    _files
    return
  fi
  values=("${'$'}{(@)lines[1,-2]//:/\\:}")
  values=("${'$'}{(@)values/$'\t'/:}")
  _describe tributary values
}
if [[ ${'$'}{funcstack[1]} == _tributary ]]; then _tributary "$@"; else compdef _tributary tributary; fi
`

const FISH = String.raw`# Run once: tributary completion fish > ~/.config/fish/completions/tributary.fish
function __tributary_complete
    set -l words (commandline -opc)
    set -e words[1]
    set -l word (commandline -ct)
    set -l lines (command tributary __complete -- $words "$word" 2>/dev/null)
    if test "$lines[-1]" = :0
        __fish_complete_path "$word"
    else
        string match -v -- ':*' $lines
    end
end
complete -c tributary -f -a '(__tributary_complete)'
`

const KUBECTL = `#!/bin/sh
# Save this on the PATH as the executable kubectl_complete-tributary.
exec kubectl-tributary __complete -- "$@"
`

export const SCRIPTS = { bash: BASH, zsh: ZSH, fish: FISH, kubectl: KUBECTL }
