/**
 * `quorate completion SHELL`: prints the shell's side of completion. A script passes the line to
 * `quorate __complete`, and reads a directive and then one candidate per line. It never evaluates
 * either.
 */

import type { Invocation } from '../syntax/command-spec.ts'
import type { Shell } from '../syntax/shell-words.ts'

const SCRIPTS: Readonly<Record<Shell, string>> = {
  bash: `# Completion for quorate. Load it with: source <(quorate completion bash)
_quorate() {
  local directive candidate
  COMPREPLY=()
  {
    read -r directive
    while IFS= read -r candidate; do COMPREPLY+=("$candidate"); done
  } < <("\${1/#\\~\\//$HOME/}" __complete bash "\${COMP_LINE:0:COMP_POINT}" "$2" 2>/dev/null </dev/null)
  case $directive in
    file) compopt -o default ;;
    folder) compopt -o dirnames ;;
    program) compopt -o default; mapfile -t COMPREPLY < <(compgen -c -- "$2") ;;
    words) if [[ \${COMPREPLY[0]} == */ ]]; then compopt -o nospace; fi ;;
  esac
}
complete -F _quorate quorate
`,
  zsh: `#compdef quorate
# Completion for quorate. Load it after compinit with: source <(quorate completion zsh)
_quorate() {
  local -a lines described folders
  local line value program=\${(Q)words[1]}
  lines=("\${(@f)$("\${program/#\\~\\//$HOME/}" __complete zsh "\${(j: :)words[1,CURRENT]}" 2>/dev/null </dev/null)}")
  case $lines[1] in
    file) compset -P '--[^=]#='; _files ;;
    folder) compset -P '--[^=]#='; _files -/ ;;
    program) _alternative 'commands:program:_command_names -e' 'files:file:_files' ;;
    words)
      for line in "\${(@)lines[2,-1]}"; do
        value=\${line%%$'\\t'*}
        if [[ $line == *$'\\t'* ]]; then described+=("\${value//:/\\\\:}:\${line#*$'\\t'}")
        elif [[ $value == */ ]]; then folders+=("$value")
        else compadd -- "$value"
        fi
      done
      compadd -S '' -a folders
      _describe quorate described
      (( compstate[nmatches] > 0 ))
      ;;
  esac
}
if [[ $funcstack[1] == _quorate ]]; then _quorate "$@"; else compdef _quorate quorate; fi
`,
  fish: `# Completion for quorate. Load it with: quorate completion fish | source
function __quorate_complete
    set -l program (string replace -r '^~/' "$HOME/" -- (commandline -opc)[1])
    type -q -- $program; or return
    set -l line (commandline -cp | string collect)
    set -l lines ($program __complete fish "$line" 2>/dev/null </dev/null)
    set -l word (commandline -ct)
    switch "$lines[1]"
        case file folder
            # A command without completions of its own gets file names.
            set -l flag (string match -r -- '^--[^=]*=' "$word")
            set -l paths (complete -C "__quorate_path "(string replace -r -- '^--[^=]*=' '' "$word"))
            test $lines[1] = folder; and set paths (string match -r -- '.*/$' $paths)
            string join \\n -- "$flag"$paths
        case program
            complete -C "$word"
        case words
            string join \\n -- $lines[2..]
    end
end
complete -c quorate -e
complete -c quorate -f -a '(__quorate_complete)'
`,
}

export async function printScript({ args: [shell] }: Invocation<[Shell]>): Promise<void> {
  process.stdout.write(SCRIPTS[shell])
}
