"""
Keeps arguments away from cmd.exe.

On Windows, `askee` may be a batch file. Windows runs those with cmd.exe, for which `subprocess` does not
escape arguments. The text after the `&` in a file's name would run as a command.
"""

import os
import re
from collections.abc import Sequence
from pathlib import Path

from .._errors import AskeeError

#: Askee's installer names the files below LOCALAPPDATA. npm and pnpm name them from the batch file's folder.
_QUOTED_PATH = r'"(%LOCALAPPDATA%|%dp0%|%~dp0)\\([^"%]*\b{})"'
_SCRIPT = re.compile(_QUOTED_PATH.format(r"askee\.js") + r" +%\*")
_NODE = re.compile(_QUOTED_PATH.format(r"node\.exe"))
#: The characters with which cmd.exe starts a command, redirects, escapes, or expands a variable.
_SPECIAL = re.compile(r'[&|<>^%!"\r\n]')


def without_batch_file(command: Sequence[str]) -> list[str]:
    """
    Returns a command line in which Node and Askee's script take the place of a batch file that starts them.

    :raises AskeeError: if it starts another batch file, and cmd.exe would interpret one of its words
    """
    program, *arguments = command
    # Windows ignores dots and spaces at the end of a name.
    if not program.lower().rstrip(". ").endswith((".cmd", ".bat")):
        return list(command)
    if target := _read_target(Path(program)):
        return [*target, *arguments]
    for word in command:
        if special := _SPECIAL.search(word):
            raise AskeeError(
                "askee/command",
                f"{program} is a batch file, so cmd.exe would interpret the {special[0]!r} in {word!r}. "
                "Set ASKEE_COMMAND to the askee.cmd that npm or Askee's installer has created",
            )
    return list(command)


def _read_target(batch_file: Path) -> tuple[str, str] | None:
    """Returns the Node and the script that a batch file of npm, pnpm or Askee's installer starts."""
    text = batch_file.read_text(encoding="utf-8", errors="replace")

    def find(pattern: re.Pattern[str], *fallbacks: str) -> str | None:
        paths = [
            os.path.join(
                os.environ.get("LOCALAPPDATA", "") if base == "%LOCALAPPDATA%" else batch_file.parent,
                *path.split("\\"),
            )
            for base, path in pattern.findall(text)
        ]
        return next((path for path in (*paths, *fallbacks) if os.path.isfile(path)), None)

    # `shutil.which` would also search the current folder, which may hold downloaded files.
    node = find(_NODE, *(os.path.abspath(f"{folder}/node.exe") for folder in os.get_exec_path() if folder))
    script = find(_SCRIPT)
    return (node, script) if node and script else None
