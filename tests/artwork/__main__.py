import sys

from PIL import Image, ImageDraw

from cartnet.base.resources import resource
from tests.artwork.scenes import CLAY, OCHRE, SCENES
from tests.artwork.studio import photograph


def logo() -> Image.Image:
    """Draw a bowl under a sun."""
    picture = Image.new("RGBA", (640, 640))
    pen = ImageDraw.Draw(picture)
    pen.pieslice((20, 10, 620, 610), 0, 180, CLAY)
    pen.ellipse((200, 30, 440, 270), OCHRE)
    return picture.reduce(4)


for name in sys.argv[1:] or [*SCENES, "logo"]:
    path = resource("web_console") / "sample" / f"{name}.webp"
    picture = logo() if name == "logo" else photograph(*SCENES[name]())
    picture.save(path, quality=90, method=6)
    print(path)
