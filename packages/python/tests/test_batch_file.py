"""Tests that askee.map passes no argument through cmd.exe (CLI-1)."""

import os
import pathlib
import sys
import tempfile
import unittest
from unittest import mock

import askee
from askee._client.batch_file import without_batch_file
from askee._client.command import run_askee

WORDS = ["verify", "--author=AT&T", "--", r"C:\R&D\100%PATH%.zip", 'a"|b']
#: The lines of each batch file that name programs.
NPM = 'IF EXIST "%dp0%\\node.exe" (\r\n)\r\n"%_prog%"  "%dp0%\\lib\\askee.js" %*\r\n'
PNPM = '@IF EXIST "%~dp0\\node.exe" (\r\n) ELSE (\r\n  node  "%~dp0\\lib\\askee.js" %*\r\n)\r\n'
INSTALLER = '@"%LOCALAPPDATA%\\Askee\\node.exe" "%LOCALAPPDATA%\\Askee\\askee.js" %*\r\n'


class BatchFiles(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="R&D ")
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        patch = mock.patch.dict(os.environ, PATH=str(self.folder / "path"), LOCALAPPDATA=folder.name)
        patch.start()
        self.addCleanup(patch.stop)

    def write(self, name, text=""):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)
        return str(path)

    def test_a_package_managers_file_gives_way_to_the_node_beside_it_or_on_the_path(self):
        script = self.write("npm/lib/askee.js")
        for place in "path", "npm":
            node = self.write(f"{place}/node.exe")
            for text in NPM, PNPM:
                command = [self.write("npm/askee.CMD", text), *WORDS]
                self.assertEqual(without_batch_file(command), [node, script, *WORDS])

    def test_the_installers_file_gives_way_to_the_installed_node(self):
        self.write("path/node.exe")
        target = [self.write("Askee/node.exe"), self.write("Askee/askee.js")]
        command = [self.write("WindowsApps/askee.cmd", INSTALLER), *WORDS]
        self.assertEqual(without_batch_file(command), [*target, *WORDS])

    def test_another_batch_file_gets_only_words_without_special_characters(self):
        with mock.patch.object(pathlib.Path, "read_text", return_value="@other %*"):
            plain = [r"C:\Program Files (x86)\askee.bat", "verify", "my job.zip"]
            self.assertEqual(without_batch_file(plain), plain)
            for character in '&|<>^%!"\r\n':
                with self.assertRaisesRegex(askee.AskeeError, "ASKEE_COMMAND"):
                    without_batch_file([*plain, f"a{character}b"])

    @unittest.skipIf(os.name == "nt", "Python takes the place of Node through a link")
    def test_the_command_gets_each_word_unchanged(self):
        self.write("npm/lib/askee.js", "import sys; print(sys.argv[1:])")
        (self.folder / "npm/node.exe").symlink_to(os.path.realpath(sys.executable))
        os.environ["ASKEE_COMMAND"] = self.write("npm/askee.cmd", NPM)
        self.assertEqual(run_askee(WORDS, None).stdout, f"{WORDS}\n")
