"""A small 3D renderer for still lifes.

A surface is a grid of points, in pixels of an 800-pixel picture: x points right, y away
from the camera and z up. Its cells are shaded and painted from back to front.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from math import atan2, ceil, cos, dist, exp, hypot, radians, sin, tau

from PIL import Image, ImageChops, ImageColor, ImageDraw, ImageFilter

Point = Sequence[float]
Paint = Callable[[float, float, float], Point]

CELL = 3.0
"""The length of a cell's side."""

LIGHT = (-0.66, -0.42, 0.623)
SHADOW_CELL = 5


@dataclass(frozen=True)
class Material:
    """:ivar paint: returns the linear RGB colour at a point of the unmoved surface."""

    paint: Paint
    gloss: float = 0.1
    is_metal: bool = False
    glow: float = 0.0


@dataclass(frozen=True)
class Surface:
    rows: list[list[Point]]
    original: list[list[Point]]
    material: Material
    is_sheet: bool = False


def linear(colour: str) -> Point:
    return [(each / 255) ** 2.2 for each in ImageColor.getrgb(colour)]


def mix(a: Point, b: Point, share: float) -> Point:
    share = min(1, max(0, share))
    return [p + (q - p) * share for p, q in zip(a, b, strict=True)]


def spline(points: Sequence[Point]) -> list[Point]:
    """Return a curve along the points, with rounded corners."""
    padded, curve = [points[0], *points, points[-1]], []
    for a, b, c in zip(padded, padded[1:], padded[2:], strict=False):
        start, end = mix(a, b, 0.5), mix(b, c, 0.5)
        steps = max(3, ceil(1.6 * max(dist(start, b), dist(b, end)) / CELL))
        for t in (step / steps for step in range(steps)):
            curve.append(mix(mix(start, b, t), mix(b, end, t), t))
    return [*curve, points[-1]]


def _circle(radius: float) -> list[float]:
    steps = max(10, ceil(tau * radius / CELL))
    return [tau * (0.25 + step / steps) for step in range(steps + 1)]


def lathe(
    material: Material,
    profile: Sequence[Point],
    relief: Callable[[float, float], float] = lambda angle, z: 1,
) -> list[Surface]:
    """Spin a profile of (radius, height), which runs up the outside and then inwards.

    :param relief: returns a factor for the radius.
    """
    angles = _circle(max(r for r, _ in profile))
    rows = [
        [((k := r * relief(a, z)) * cos(a), k * sin(a), z) for a in angles]
        for r, z in spline(profile)
    ]
    return [Surface(rows, rows, material)]


def _frames(path: Sequence[Point]) -> Iterator[tuple[float, ...]]:
    """Yield (x, z, size) along a path, and the direction at a right angle to it."""
    for (x, z, size), (x2, z2, _) in pairwise(spline(path)):
        length = hypot(x2 - x, z2 - z) or 1
        yield x, z, size, (z2 - z) / length, (x - x2) / length


def tube(material: Material, path: Sequence[Point], depth: float = 1) -> list[Surface]:
    """Make a tube along (x, z, radius), which is ``depth`` times as deep as wide."""
    angles = _circle(max(r for *_, r in path) * max(1, depth))
    rows = [
        [(x + r * cos(a) * u, depth * r * sin(a), z + r * cos(a) * w) for a in angles]
        for x, z, r, u, w in _frames(path)
    ]
    return [Surface(rows, rows, material)]


def leaf(material: Material, path: Sequence[Point]) -> list[Surface]:
    """Make a cupped leaf along (x, z, half-width). Its paint gets x from -1 to 1."""
    steps = ceil(max(r for *_, r in path) / CELL * 1.5)
    across = [step / steps for step in range(-steps, steps + 1)]
    frames = list(_frames(path))
    rows = [
        [(x + r * t * u, -0.4 * r * t * t, z + r * t * w) for t in across]
        for x, z, r, u, w in frames
    ]
    flat = [[(t, 0, z) for t in across] for _, z, *_ in frames]
    return [Surface(rows, flat, material, is_sheet=True)]


def place(
    surfaces: list[Surface],
    x: float = 0,
    y: float = 0,
    z: float = 0,
    *,
    tilt: float = 0,
    turn: float = 0,
    scale: float = 1,
) -> list[Surface]:
    """Tilt surfaces to the right, turn them (both in degrees), scale and move them."""
    ct, st = scale * cos(radians(tilt)), scale * sin(radians(tilt))
    cu, su = cos(radians(turn)), sin(radians(turn))

    def move(a: float, b: float, c: float) -> Point:
        a, b, c = a * ct + c * st, b * scale, c * ct - a * st
        return x + a * cu - b * su, y + a * su + b * cu, z + c

    return [
        replace(each, rows=[[move(*p) for p in row] for row in each.rows])
        for each in surfaces
    ]


def _shade(
    material: Material, at: Point, normal: Point, eye: Point, floor: Point
) -> list[tuple[int, ...]]:
    """Return a cell's colour in shadow, and in the light of a window."""
    nx, ny, nz = normal
    facing = ny * eye[1] + nz * eye[2]
    rx, ry, rz = 2 * facing * nx, 2 * facing * ny - eye[1], 2 * facing * nz - eye[2]
    bearing = atan2(ry, rx)
    window = exp(-(((bearing + 2.6) / 0.3) ** 4) - ((rz - 0.2) / 0.62) ** 6)
    window += 0.22 * exp(-(((bearing - 0.1) / 0.4) ** 2) - ((rz - 0.1) / 0.7) ** 4)
    sun = max(0, nx * LIGHT[0] + ny * LIGHT[1] + nz * LIGHT[2] + 0.15) * 0.72
    sky = 0.3 + 0.1 * nz - 0.07 * nx + 0.08 * facing + material.glow
    bounce = 0.13 * (1 - nz)
    sheen = material.gloss * (0.012 + 0.4 * (1 - facing) ** 4)
    shine = material.gloss * (0.4 * window + 0.04 * sun**3)
    if material.is_metal:
        sky *= 0.8 + 0.45 * sin(3 * bearing + 2 * rz)
        sun, shine = 0.6 * sun + 1.1 * window, 0.3 * shine
    dark, lit = [], []
    for colour, below in zip(material.paint(*at), floor, strict=True):
        shaded = colour * (sky + bounce * below) + sheen * below
        dark.append(int(255 * shaded**0.4545))
        lit.append(int(255 * (shaded + colour * sun + shine) ** 0.4545))
    return [tuple(dark), tuple(lit)]


def _from_light(x: float, y: float, z: float) -> tuple[tuple[int, int], float]:
    """Return a point's cell in the shadow map, and its nearness to the light."""
    lx, ly, lz = LIGHT
    across, up = x * ly - y * lx, z * (1 - lz * lz) - lz * (x * lx + y * ly)
    cell = int(across // SHADOW_CELL), int(up // SHADOW_CELL)
    return cell, x * lx + y * ly + z * lz


def _blur(image: Image.Image, radius: float) -> Image.Image:
    return image.filter(ImageFilter.GaussianBlur(radius))


def _backdrop(
    points: list[Point], colour: str, size: tuple[int, int], project: Callable
) -> Image.Image:
    """Draw a wall and a table, with shadows that soften away from their objects."""
    width, height = small = size[0] // 4, size[1] // 4
    base = ImageColor.getrgb(colour)
    image = Image.new("RGB", small)
    horizon = project(0, 430, 0)[1] / 4
    for y in range(height):
        on_table = min(1, max(0, (y - horizon) / 2))
        for x in range(width):
            glow = exp(-((x / width - 0.2) ** 2 + (y / height - 0.35) ** 2) * 1.6)
            wall = [each * (0.9 + 0.12 * glow) for each in base]
            pixel = mix(wall, (255, 252, 246), 0.36 * on_table)
            image.putpixel((x, y), tuple(map(int, pixel)))
    image = image.resize(size, Image.BICUBIC)
    shade = Image.new("RGB", size, tuple(int(each**2 / 255 * 0.3) for each in base))
    # Each layer is (lowest point, highest point, slant, blur, opacity).
    cast = [(0, 60, 1, 5, 0.3), (40, 200, 1, 11, 0.3), (160, 999, 1, 22, 0.3)]
    contact = [(0, 330, 0, 34, 0.2), (0, 50, 0, 12, 0.35), (0, 9, 0, 3, 0.7)]
    for layers, combine in ((cast, ImageChops.lighter), (contact, ImageChops.screen)):
        mask = Image.new("L", size)
        for low, high, slant, radius, opacity in layers:
            dx, dy = (slant * each / LIGHT[2] for each in LIGHT[:2])
            spots = [
                project(x - dx * z, y - dy * z, 0)
                for x, y, z in points
                if low <= z < high
            ]
            layer = Image.new("L", size)
            ImageDraw.Draw(layer).point(spots, 255)
            # Fill the gaps between the points.
            layer = _blur(layer, 1).point([0] + [int(255 * opacity)] * 255)
            mask = combine(mask, _blur(layer, radius))
        image.paste(shade, mask=mask)
    return image


def photograph(
    surfaces: list[Surface],
    backdrop: str,
    elevation: float = 14,
    baseline: float = 640,
    size: tuple[int, int] = (800, 800),
) -> Image.Image:
    """Render surfaces from ``elevation`` degrees above the table.

    :param baseline: the distance of the origin from the top of the picture.
    """
    up, level = sin(radians(elevation)), cos(radians(elevation))
    eye, floor = (0, -level, up), linear(backdrop)

    def project(x: float, y: float, z: float) -> tuple[float, float]:
        return size[0] / 2 + x, baseline - z * level - y * up

    points = [p for each in surfaces for row in each.rows for p in row]
    nearest: dict[tuple[int, int], float] = {}
    for cell, nearness in (_from_light(*p) for p in points):
        if nearness > nearest.get(cell, -9999):
            nearest[cell] = nearness

    cells = []
    for each in surfaces:
        flat = [[project(*p) for p in row] for row in each.rows]
        for i, (row, above) in enumerate(pairwise(each.rows)):
            for j in range(len(row) - 1):
                a, b, c, d = row[j], row[j + 1], above[j + 1], above[j]
                ux, uy, uz = c[0] - a[0], c[1] - a[1], c[2] - a[2]
                vx, vy, vz = d[0] - b[0], d[1] - b[1], d[2] - b[2]
                nx, ny, nz = uy * vz - uz * vy, uz * vx - ux * vz, ux * vy - uy * vx
                length = hypot(nx, ny, nz) or 1
                if nz * up <= ny * level:
                    if not each.is_sheet:
                        continue
                    length = -length
                normal = nx, ny, nz = nx / length, ny / length, nz / length
                x, y, z = (a[0] + c[0]) / 2, (a[1] + c[1]) / 2, (a[2] + c[2]) / 2
                cell, nearness = _from_light(x + 9 * nx, y + 9 * ny, z + 9 * nz)
                is_lit = nearness + 8 > nearest.get(cell, -9999)
                corners = flat[i][j : j + 2] + flat[i + 1][j : j + 2][::-1]
                colours = _shade(each.material, each.original[i][j], normal, eye, floor)
                cells.append((z * up - y * level, corners, colours, is_lit))

    # Everything is painted at four times the size, which smooths the edges.
    large = 4 * size[0], 4 * size[1]
    dark, lit = Image.new("RGBA", large), Image.new("RGBA", large)
    extra = Image.new("RGB", large, (255, 0, 0))
    pens = [ImageDraw.Draw(each) for each in (dark, lit, extra)]
    for depth, corners, colours, is_lit in sorted(cells, key=lambda cell: cell[0]):
        outline = [(4 * x, 4 * y) for x, y in corners]
        fills = (*colours, (255 * is_lit, int(110 + depth / 3), 0))
        for pen, fill in zip(pens, fills, strict=True):
            pen.polygon(outline, fill)
    light, depths, _ = extra.reduce(4).split()
    objects = Image.composite(lit.reduce(4), dark.reduce(4), _blur(light, 6))
    outlines = objects.getchannel("A")
    # Darken whatever lies deeper than its surroundings.
    hollows = ImageChops.subtract(_blur(depths, 12), depths)
    objects.paste("#1c1208", mask=_blur(hollows.point(lambda v: min(70, 3 * v)), 1))
    picture = _backdrop(points, backdrop, size, project)
    picture.paste(objects.convert("RGB"), mask=outlines)
    return picture
