"""Decodes a source file, and recovers the imports of one that this Python cannot parse."""

from __future__ import annotations

import ast
import codecs
import contextlib
import io
import tokenize
from collections.abc import Iterator

from ..syntax import Import, imported_names

#: What Python raises for invalid source text, and for text that is too large or too deeply nested.
PARSE_ERRORS = (SyntaxError, ValueError, RecursionError, MemoryError)
_LAYOUT_TOKENS = (tokenize.COMMENT, tokenize.NL, tokenize.INDENT, tokenize.DEDENT)


def decode_source(source: bytes) -> str:
    """Decodes a file as Python does, but accepts UTF-16 and replaces invalid bytes."""
    if source.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return source.decode("utf-16", "replace")
    try:
        encoding, _ = tokenize.detect_encoding(io.BytesIO(source).readline)
        return source.decode(encoding, "replace")
    except (SyntaxError, LookupError, UnicodeError):
        return source.decode("utf-8-sig", "replace")


def describe_error(error: Exception) -> str:
    """Describes one of `PARSE_ERRORS`."""
    if isinstance(error, (RecursionError, MemoryError)):
        return "it is too large or too deeply nested"
    if isinstance(error, SyntaxError) and error.lineno:
        return f"line {error.lineno}: {error.msg}"
    return str(error)


def recover_imports(text: str) -> Iterator[Import]:
    """Parses each import statement by itself. One that does not start its line counts as nested."""
    for tokens in _split_statements(text):
        if tokens[0].string not in ("import", "from"):
            continue
        _, column = tokens[0].start
        with contextlib.suppress(*PARSE_ERRORS):
            module = ast.parse(" ".join(token.string for token in tokens))
            for name in imported_names(module.body[0]):
                yield Import(name, is_conditional=column > 0, is_nested=column > 0)


def _split_statements(text: str) -> Iterator[list[tokenize.TokenInfo]]:
    """Yields the tokens between line ends, semicolons and colons, as far as the text can be tokenized."""
    statement: list[tokenize.TokenInfo] = []
    with contextlib.suppress(tokenize.TokenError, *PARSE_ERRORS):
        for token in tokenize.generate_tokens(io.StringIO(text, newline=None).readline):
            if token.type == tokenize.NEWLINE or token.string in (";", ":"):
                if statement:
                    yield statement
                statement = []
            elif token.type not in _LAYOUT_TOKENS:
                statement.append(token)
