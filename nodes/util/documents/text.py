"""Decodes the bytes of users' files. Every reader of text does so here."""

import io
import json

from nodes.util.documents.parsing import Lines, fail

_CHUNK_CHARS = 1024 * 1024
_ADVICE = (
    'save the file as UTF-8: in Excel as "CSV UTF-8", or, if the file is in Windows-1252, '
    "with iconv -f WINDOWS-1252 -t UTF-8 FILE > NEW_FILE"
)


def open_text(content: bytes, name: str) -> io.TextIOWrapper:
    """Return a file's content as a stream of text, without a byte-order mark, and with the line ends unchanged.

    ``name`` is the file's name for messages. Raises ``DocumentError`` unless the whole content is Unicode. Code pages
    are refused, because their bytes don't tell one from another.
    """
    encoding = json.detect_encoding(content)
    text = io.TextIOWrapper(io.BytesIO(content), encoding, newline="")
    try:
        while text.read(_CHUNK_CHARS):  # the whole text may take four times the memory of the bytes
            pass
    except UnicodeDecodeError as error:
        undecoded = error.object[error.start :]  # the rest of the chunk that was read last
        offset = text.buffer.tell() - len(undecoded)
        before = content[:offset].decode(encoding)
        message = f"expected text in UTF-8 or UTF-16, found the byte 0x{content[offset]:02x}; {_ADVICE}"
        fail(name, message, Lines(before).mark(len(before)))
    text.seek(0)
    return text
