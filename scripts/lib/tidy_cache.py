"""Remembers which files clang-tidy has found clean, until they, a file that they include, or the settings change."""

import hashlib
import json
import tempfile
from pathlib import Path


class CleanFiles:
    """Paths are stored relative to the working directory, so that clones share their verdicts."""

    def __init__(self, directory: Path, settings: str, reported: list[Path]) -> None:
        """`reported` are the files whose findings count."""
        directory.mkdir(parents=True, exist_ok=True)
        self.directory = directory
        self.settings = settings
        self.reported = {self._relative(str(file)) for file in reported}
        self.digests: dict[str, str] = {}
        for name in self.reported:  # before they are checked, as they may be edited meanwhile
            self._digest(name)

    def has(self, file: Path, flags: list[str]) -> bool:
        try:
            entry = json.loads(self._entry(file, flags).read_text())
        except (OSError, ValueError):
            return False
        was_reported = self.reported.intersection(entry["inputs"]) <= set(entry["reported"])
        return was_reported and all(self._digest(name) == digest for name, digest in entry["inputs"].items())

    def add(self, file: Path, flags: list[str], included: set[Path]) -> None:
        names = {self._relative(str(path)) for path in included | {file}}
        entry = {"inputs": {name: self._digest(name) for name in names}, "reported": sorted(names & self.reported)}
        with tempfile.NamedTemporaryFile("w", dir=self.directory, delete=False) as temporary:
            json.dump(entry, temporary)
        Path(temporary.name).replace(self._entry(file, flags))

    def _entry(self, file: Path, flags: list[str]) -> Path:
        key = self._relative(" ".join([self.settings, str(file), *flags]))
        return self.directory / hashlib.sha256(key.encode()).hexdigest()

    def _digest(self, name: str) -> str:
        if name not in self.digests:
            path = Path(name)
            self.digests[name] = hashlib.sha256(path.read_bytes()).hexdigest() if path.is_file() else "missing"
        return self.digests[name]

    @staticmethod
    def _relative(text: str) -> str:
        return text.replace(f"{Path.cwd()}/", "./")
