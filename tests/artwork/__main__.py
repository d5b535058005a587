import sys

from cartnet.base.resources import resource
from tests.artwork.scenes import SCENES
from tests.artwork.studio import photograph

for name in sys.argv[1:] or SCENES:
    path = resource("web_console") / "sample" / f"{name}.webp"
    photograph(*SCENES[name]()).save(path, quality=90, method=6)
    print(path)
