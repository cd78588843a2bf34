"""
Decodes a source file for `askee run`, and recovers the imports of one that is not parsed as a whole.

Such a file is too large, or has syntax that this Python does not know. `recover_imports` splits it into
tokens instead, and parses only the statements that start with `import` or `from`.
"""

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
#: The tokens that neither start nor end a statement. `NL` is a line break that ends none.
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
    """
    Yields the names in the import statements that are valid by themselves.

    The enclosing blocks are unknown, so a statement that does not start in the first column counts as nested
    and conditional.
    """
    for tokens in _import_statements(text):
        _, column = tokens[0].start
        with contextlib.suppress(*PARSE_ERRORS):
            module = ast.parse(" ".join(token.string for token in tokens))
            for name in imported_names(module.body[0]):
                yield Import(name, is_conditional=column > 0, is_nested=column > 0)


def _import_statements(text: str) -> Iterator[list[tokenize.TokenInfo]]:
    """Yields the tokens of each statement that starts like an import, as far as the text can be tokenized."""
    text = text.replace("\r\n", "\n").replace("\r", "\n")
    # Tokenizing is slow, and in a generated module the data usually follows the last import.
    last_import_line = _last_line_with("import", text)
    # The tokens of the import statement that is being read. The list is empty outside of an import.
    import_tokens: list[tokenize.TokenInfo] = []
    is_at_statement_start = True
    with contextlib.suppress(tokenize.TokenError, *PARSE_ERRORS):
        for token in tokenize.generate_tokens(io.StringIO(text).readline):
            line, _ = token.start
            is_in_import = bool(import_tokens)
            if line > last_import_line and not is_in_import:
                return
            if _separates_statements(token):
                if is_in_import:
                    yield import_tokens
                import_tokens = []
                is_at_statement_start = True
            elif token.type not in _LAYOUT_TOKENS:
                starts_import = is_at_statement_start and token.string in ("import", "from")
                if starts_import or is_in_import:
                    import_tokens.append(token)
                is_at_statement_start = False


def _last_line_with(word: str, text: str) -> int:
    """Returns the number of the last line that contains a word, counting from 1. Without any, returns 1."""
    position = text.rfind(word)
    if position == -1:
        return 1
    return text.count("\n", 0, position) + 1


def _separates_statements(token: tokenize.TokenInfo) -> bool:
    """Whether a new statement can start after this token, as after the colon of `try: import a`."""
    return token.type == tokenize.NEWLINE or token.string in (";", ":")
