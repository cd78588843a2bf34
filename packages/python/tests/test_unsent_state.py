"""Tests that a call fails if it needs a variable or an identity that a task lacks (WSM-12)."""

import textwrap
import unittest

from support.scripts import run_with_prelude

PRELUDE = """
def attempt(function, item=0, **options):
    try:
        (result,) = unchecked(function, [item], **options)
        print(result.error or result.value)
    except askee.AskeeError as error:
        print(error)
"""


def run(script, **modules):
    return run_with_prelude(PRELUDE + textwrap.dedent(script), **modules)


class Variables(unittest.TestCase):
    def test_only_own_code_fails_for_a_variable_that_is_set_here(self):
        script = """
            os.environ["LIMIT"] = "private"
            import config, library
            attempt(lambda _: os.environ.get("LIMIT"))
            attempt(lambda _: config.has_limit())
            attempt(lambda _: os.getenv("LIMIT"), absent=["LIMIT"])
            attempt(lambda _: (os.getenv("UNSET_HERE"), library.read(), config.LENGTH))
        """
        config = (
            "import os\nLENGTH = len(os.getenv('LIMIT', ''))\ndef has_limit(): return 'LIMIT' in os.environ"
        )
        library = "import os\ndef read(): return os.getenv('LIMIT')"
        direct, in_module, *others = run(script, config=config, **{"site-packages/library": library})
        self.assertRegex(direct, "^the function read the environment variable LIMIT, which is set")
        self.assertNotIn("private", direct)
        self.assertEqual([in_module, *others], [direct, "None", "(None, None, 7)"])

    def test_a_call_fails_if_its_own_code_lists_the_variables(self):
        script = """
            import library
            attempt(lambda _: os.environ.copy().get("LIMIT"), 0)
            attempt(lambda _: [name for name in os.environ if name.startswith("LIMIT")], 0)
            attempt(lambda _: library.read(), 0)
            print(unchecked(lambda _: "x" in dict(os.environ), [0], absent=["os.environ"]).values())
        """
        library = "import os\ndef read(): return os.environ.copy().get('LIMIT')"
        copied, listed, *others = run(script, **{"site-packages/library": library})
        self.assertRegex(copied, "^the function listed or copied os.environ")
        self.assertEqual([listed, *others], [copied, "None", "[False]"])

    def test_a_call_fails_if_it_uses_the_default_of_a_variable_that_it_changes(self):
        script = """
            os.environ["LIMIT"] = "5"
            def configure(_):
                os.environ.setdefault("LIMIT", "1")
                os.environ.pop("LIMIT", None)
            attempt(lambda _: os.environ.setdefault("LIMIT", "1"))
            attempt(lambda _: os.environ.pop("LIMIT", "1"))
            attempt(configure)
        """
        self.assertEqual(["variable LIMIT" in line for line in run(script)], [True, True, False])


class Identities(unittest.TestCase):
    def test_a_library_s_sentinel_keeps_its_identity_or_is_refused(self):
        script = """
            import survey
            attempt(lambda item: item is survey.SKIPPED, survey.SKIPPED)
            attempt(lambda item: item is survey.MARKS["late"], survey.MARKS["late"])
            attempt(lambda pair: pair[0] is pair[1] is not survey.SKIPPED, [object()] * 2)
        """
        survey = "SKIPPED = object()\nMARKS = {'late': object()}"
        named, unnamed, own = run(script, **{"site-packages/survey": survey})
        self.assertEqual((named, own), ("True", "True"))
        self.assertIn("a sentinel that survey.MARKS holds", unnamed)

    def test_a_class_that_an_own_hook_has_left_in_a_library_is_refused(self):
        script = """
            import plugins
            class Base:
                def __init_subclass__(cls, is_listed): is_listed and plugins.add(cls)
            class Listed(Base, is_listed=True): pass
            class Unlisted(Base, is_listed=False): pass
            class Meta(type):
                def __init__(cls, *_): plugins.ALL.append(cls())
            class Made(metaclass=Meta): pass
            for kind in (Listed, Made, Unlisted):
                attempt(lambda kind: kind.__name__, kind)
        """
        plugins = "ALL = []\ndef add(kind): ALL.append(kind)"
        listed, made, unlisted = run(script, **{"site-packages/plugins": plugins})
        self.assertIn("Base.__init_subclass__ has registered the class Listed in plugins.ALL", listed)
        self.assertIn("Meta.__init__ has registered the class Made", made)
        self.assertEqual(unlisted, "Unlisted")
