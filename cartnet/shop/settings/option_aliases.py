"""Resolves the setting ``option_aliases`` into groups of merged spellings."""

from collections import defaultdict
from functools import lru_cache

from cartnet.base.folded_text import fold_option
from cartnet.shop.settings.entries import OptionAlias


class Spellings:
    """The merged names of options, or the merged values of one option.

    A merge joins two whole groups, so chains and cycles need no special case.
    """

    def __init__(self) -> None:
        self._groups: dict[str, tuple[str, ...]] = {}

    def merge(self, spelling: str, shown_as: str) -> None:
        """Join the group of ``spelling`` to the end of the group of ``shown_as``."""
        texts = (*self.group(shown_as), *self.group(spelling))
        by_key = {fold_option(text): text for text in texts}
        self._groups |= dict.fromkeys(by_key, tuple(by_key.values()))

    def group(self, text: str) -> tuple[str, ...]:
        """Return all spellings of a text, starting with the one that filters show."""
        if not self._groups:  # Most shops merge nothing, so skip the folding.
            return (text,)
        return self._groups.get(fold_option(text), (text,))

    def shown(self, text: str) -> str:
        """Return the spelling that filters show for a text."""
        return self.group(text)[0]

    def key(self, text: str) -> str:
        """Return the form in which all spellings of a text are equal."""
        return fold_option(self.shown(text))


class OptionAliases:
    """The names and values that the owner has merged.

    :ivar names: The merged names of options.
    """

    def __init__(self, aliases: tuple[OptionAlias, ...]) -> None:
        self.names = Spellings()
        self._values: dict[str, Spellings] = defaultdict(Spellings)
        for each in aliases:
            if each.option is None:
                self.names.merge(each.spelling, each.shown_as)
        for each in aliases:
            if each.option is not None:
                values = self._values[self.names.key(each.option)]
                values.merge(each.spelling, each.shown_as)

    def values(self, name: str) -> Spellings:
        """Return the merged values of an option, which all its names share."""
        return self._values.get(self.names.key(name)) or Spellings()

    def group(self, alias: OptionAlias) -> tuple[str, ...]:
        """Return every spelling that counts as the same name or value as an alias."""
        spellings = self.names if alias.option is None else self.values(alias.option)
        return spellings.group(alias.spelling)


@lru_cache(maxsize=4)
def resolve_aliases(aliases: tuple[OptionAlias, ...]) -> OptionAliases:
    """Return the groups of a setting. They are shared, so do not change them."""
    return OptionAliases(aliases)
