"""Models of the sample products, and the arguments that photograph each of them."""

# fmt: off
# ruff: noqa: E501 (one line for each outline)


from math import atan2, cos, sin
from random import Random

from tests.artwork.studio import Material, lathe, leaf, linear, mix, place, spline, tube

SAGE, CLAY, INK, CREAM = "#8fa88f", "#c9714b", "#33496b", "#efe6d6"
OCHRE, FOREST, BISQUE = "#dca43c", "#2f5d4c", "#d6b996"
SAND, MIST, BLUSH, MOSS = "#eadcc8", "#d5dfe2", "#efd7cb", "#d9dfcd"


def plain(colour, gloss=0.1, **options):
    rgb = linear(colour)
    return Material(lambda x, y, z: rgb, gloss, **options)


def glaze(colour, above=-99, gloss=0.9):
    """Return a speckled pottery glaze that covers what is higher than ``above``."""
    rgb, bare, speck = linear(colour), linear(BISQUE), linear("#4a3423")

    def paint(x, y, z):
        chance = hash((x, y, z)) % 1000 / 1000
        base = mix(bare, rgb, (z - above) / 3)
        return mix(base, speck, 45 * (0.012 - chance) if chance < 0.012 else 0)

    return Material(paint, gloss)


def wood(light="#dcb27c", dark="#b5824c", is_flat=False):
    a, b = linear(light), linear(dark)

    def paint(x, y, z):
        along, across = (x, y) if is_flat else (z, x + 0.3 * y)
        ring = across + 9 * sin(along / 83 + across / 47) + 3 * sin(along / 31)
        grain = 0.2 * sin(ring / 2.3) * sin(ring / 13) + 0.22 * sin(ring / 19)
        return mix(a, b, 0.45 + grain + 0.1 * sin(ring / 5))

    return Material(paint, 0.18)


BRASS = plain("#dfb25e", 1, is_metal=True)
WALNUT = wood("#8a5a3a", "#55331f")


def vessel(material, outside, wall=12, **options):
    """Spin a hollow pot from the outside of its profile."""
    r, z = outside[-1]
    inside = [(max(0, r - wall), max(wall, z)) for r, z in reversed(outside)]
    return lathe(material, [*outside, (r - wall / 2, z + 5), *inside, (0, wall)], **options)


def disc(material, r, low, high, edge=8):
    side = [(r - edge, low), (r, low), (r, low + edge), (r, high - edge), (r, high)]
    return lathe(material, [*side, (r - edge, high), (0, high)])


def ball(material, r, stretch=1):
    arc = [(r * sin(a / 8 * 3.1416), r * stretch * (1 - cos(a / 8 * 3.1416))) for a in range(9)]
    return lathe(material, arc)


def orange(r=88):
    light, dark = linear("#f59524"), linear("#e57a14")
    peel = Material(lambda x, y, z: mix(dark, light, hash((x, y, z)) % 97 / 97), 0.16)
    return ball(peel, r, 0.95) + disc(plain("#5d6b2a"), 7, 1.8 * r, 1.9 * r + 1, 2)


def lemon():
    side = [(0, -82), (11, -78), (15, -66), (46, -50), (60, 0), (46, 50), (14, 66), (9, 77), (0, 80)]
    return place(lathe(plain("#f5cf3a", 0.35), side), z=54, tilt=90)


def mug(colour):
    body = [(118, 0), (150, 4), (168, 60), (168, 200), (163, 335), (163, 350)]
    grip = [(155, 285, 21), (225, 305, 17), (285, 255, 16), (275, 160, 16), (205, 105, 17), (158, 100, 21)]
    coffee = lathe(plain("#4a2a17", 0.3), [(153, 312), (0, 312)])
    cup = vessel(glaze(colour, 62), body) + coffee + tube(glaze(colour), grip, 1.4)
    return place(cup, -45, turn=-12)


def teapot():
    blue = glaze(INK, 34)
    body = [(105, 0), (150, 8), (212, 110), (190, 230), (110, 284), (96, 288), (0, 288)]
    lid = [(100, 288), (106, 298), (80, 316), (20, 326), (0, 326)]
    spout = [(-165, 105, 52), (-240, 135, 36), (-262, 215, 23), (-305, 268, 15), (-318, 274, 13)]
    grip = [(160, 225, 18), (230, 275, 15), (308, 235, 15), (295, 130, 15), (180, 80, 18)]
    pot = lathe(blue, body) + lathe(blue, lid) + tube(blue, spout) + tube(blue, grip, 1.3)
    return place(pot + place(ball(wood(), 29, 0.9), z=320), turn=8)


def bowl():
    side = [(100, 0), (108, 2), (108, 20), (200, 50), (272, 140), (288, 205)]
    fruit = [(-135, 20, 100, -12), (130, 35, 100, 14), (0, -100, 92, 10), (-5, 120, 105, 0), (-5, 20, 185, -15)]
    oranges = [s for x, y, z, t in fruit for s in place(orange(), x, y, z, tilt=t, turn=t)]
    return vessel(glaze(CREAM, 22), side) + oranges


def plates():
    side = [(170, 0), (180, 2), (250, 14), (282, 42)]
    colours = enumerate((INK, CLAY, CREAM, SAGE))
    return [s for n, c in colours for s in place(vessel(glaze(c), side, 11), 5 * (-1) ** n, z=31 * n)]


def jug():
    def lip(angle, z):
        return 1 + 0.5 * max(0, -cos(angle)) ** 14 * max(0, (z - 390) / 100) ** 2

    white, blue = linear(CREAM), linear("#3c5f94")
    stripes = Material(lambda x, y, z: mix(white, blue, (50 < z < 290) * 5 * sin(z / 7.7 - 0.4)), 0.9)
    side = [(100, 0), (128, 4), (165, 130), (140, 280), (88, 380), (92, 450), (106, 490)]
    grip = [(88, 425, 18), (160, 455, 15), (238, 395, 15), (225, 280, 15), (140, 205, 18)]
    return place(vessel(stripes, side, relief=lip) + tube(plain(CREAM, 0.9), grip, 1.4), -25)


def casserole(colour):
    enamel = plain(colour, 1)
    side = [(185, 0), (228, 4), (240, 70), (245, 195), (245, 205), (254, 208), (252, 218), (0, 218)]
    lid = [(246, 222), (256, 224), (254, 238), (232, 242), (200, 266), (150, 279), (146, 275), (138, 283), (70, 293), (0, 294)]
    knob = [(18, 290), (14, 315), (44, 322), (46, 338), (25, 343), (0, 343)]
    loop = [(-75, 0, 15), (-68, 68, 14), (0, 78, 14), (68, 68, 14), (75, 0, 15)]
    grip = place(place(tube(enamel, loop), turn=90), 228, z=182, tilt=84)
    pot = lathe(enamel, side) + disc(plain("#222222"), 247, 215, 224, 2) + lathe(enamel, lid)
    return place(pot + lathe(BRASS, knob) + grip + place(grip, turn=180), turn=-14)


def mills():
    side = [(70, 0), (88, 2), (88, 50), (76, 90), (48, 220), (62, 320), (76, 345), (72, 362), (0, 364)]
    head = [(48, 372), (44, 388), (78, 420), (76, 478), (36, 502), (0, 503)]

    def mill(timber):
        parts = lathe(timber, side) + disc(BRASS, 60, 360, 374, 3) + lathe(timber, head)
        return parts + place(ball(BRASS, 16), z=500)

    random, corn = Random(1), ball(plain("#33261f"), 7)
    corns = [s for _ in range(14) for s in place(corn, random.gauss(-120, 50), random.gauss(-190, 45))]
    return place(mill(WALNUT), -105, 50) + place(mill(wood()), 105, -40, scale=0.84) + corns


def jars():
    def jar(colour, r, high):
        side = [(r - 20, 0), (r, 2), (r, 30), (r, high - 30), (r, high), (r - 14, high), (0, high)]
        lid = disc(wood(is_flat=True), r + 2, high + 2, high + 30)
        return lathe(glaze(colour, 36, 0.5), side) + lid + place(ball(wood(), 22), z=high + 26)

    return place(jar(CREAM, 112, 390), -130, 120) + place(jar(SAGE, 108, 270), 150, 50) + place(jar(CLAY, 100, 150), -30, -150)


def board():
    oak = wood("#cf9d62", "#9c6636", is_flat=True)
    loop = [(-34, 0, 17), (-24, 70, 17), (-44, 130, 17), (0, 165, 17), (44, 130, 17), (24, 70, 17), (34, 0, 17)]
    grip = place(place(tube(oak, loop), turn=90), 235, z=17, tilt=90)
    green = plain("#4d7a3a", 0.4)
    sprig = place(leaf(green, [(0, 0, 2), (4, 40, 36), (12, 100, 26), (30, 150, 0)]), turn=90)
    top = place(lemon(), -110, 50, 34, turn=25) + place(lemon(), 20, -50, 34, turn=-30)
    top += place(sprig, -20, 80, 44, tilt=80, turn=30) + place(sprig, -70, -50, 44, tilt=84, turn=215, scale=0.8)
    return place(disc(oak, 255, 0, 34) + grip, -45, turn=32) + top


def lamp():
    paint = plain(OCHRE, 0.9)
    foot = [(112, 0), (124, 2), (122, 22), (72, 60), (48, 190), (42, 300)]
    dome = [(222, 300), (234, 302), (228, 370), (165, 470), (70, 508), (0, 510)]
    bulb = place(ball(plain("#fff1cf", glow=0.75), 92, 0.7), z=232)
    return lathe(paint, foot) + bulb + disc(BRASS, 234, 294, 304, 3) + lathe(paint, dome) + place(ball(BRASS, 14), z=506)


def branch(x, z, seed):
    """Return a sprig of eucalyptus that ends at (x, z)."""
    random, path = Random(seed), [(0, 0, 3.5), (0.15 * x, 0.6 * z, 3), (x, z, 2)]
    parts, curve = tube(plain("#7a5a44"), path), spline(path)
    for n in range(9):
        at, k = curve[int(len(curve) * (0.4 + 0.0745 * n))], 1.15 - 0.06 * n
        green = plain(random.choice(("#6f9480", "#86a893", "#5d8470")), 0.2)
        blade = leaf(green, [(0, 0, 1), (0, 9, 1), (0, 12, 14), (0, 26, 27), (0, 48, 27), (0, 64, 15), (0, 70, 0)])
        tilt = x / 7 + (n < 8) * 58 * (-1) ** n
        parts += place(blade, at[0], -4, at[1], tilt=tilt, turn=random.uniform(-45, 45), scale=k)
    return parts


def vase():
    side = [(62, 0), (84, 3), (142, 100), (120, 200), (44, 255), (40, 295), (50, 312)]
    parts = vessel(plain(CLAY, 0.15), side, 9, relief=lambda a, z: 1 + 0.022 * cos(26 * a))
    for seed, (x, z) in enumerate(((-180, 270), (5, 335), (185, 250))):
        parts += place(branch(x, z, seed), x / 14, 5 * seed, 240)
    return parts


def candlesticks():
    def stick(high, colour):
        stem = [(78, 0), (86, 2), (84, 14), (24, 26), (11, 60), (11, high - 70), (26, high - 58), (10, high - 46), (30, high - 36), (29, high - 4), (42, high), (38, high + 6), (0, high + 6)]
        wax = [(20, high), (20, high + 30), (15, high + 215), (12, high + 228), (0, high + 232)]
        fire = Material(lambda x, y, z: mix(linear("#ff9a2e"), linear("#fff4c4"), 1.2 - abs(x) / 9 - z / 70), 0, glow=0.55)
        flame = lathe(fire, [(0, 0), (15, 12), (9, 38), (0, 64)])
        wick = disc(plain("#33261f"), 2, high + 228, high + 242, 1)
        return lathe(BRASS, stem) + lathe(plain(colour, 0.2, glow=0.1), wax) + wick + place(flame, z=high + 238)

    return place(stick(255, CREAM), -95, 50) + place(stick(160, CREAM), 100, -50)


def stool():
    leg = tube(wood(), [(190, -3, 17), (160, 200, 23), (126, 420, 26)])
    rung = tube(wood(), [(0, 170, 12), (80, 170, 14), (162, 170, 11)])
    parts = [s for turn in (-75, 45, 165) for s in place(leg + rung, turn=turn)]
    return parts + place(ball(wood(), 18), z=152) + disc(wood(is_flat=True), 200, 410, 458, 16)


def snake_plant():
    dark, pale, edge = linear("#24513a"), linear("#6f9c6a"), linear("#d3cc6a")

    def paint(x, y, z):
        bands = sin(z / 5 + 1.3 * sin(7 * x) + 2 * sin(z / 23)) * 0.45 + 0.25
        return mix(mix(dark, pale, bands), edge, 9 * (abs(x) - 0.74))

    side = [(84, 0), (104, 3), (122, 70), (126, 185), (126, 200)]
    parts = vessel(glaze(CREAM, 60, 0.5), side) + disc(plain("#3b2b20"), 114, 170, 182)
    blades = [(-10, 40, 410, 10), (75, 25, 365, -30), (-95, 20, 345, 30), (160, 0, 265, -20), (-165, -5, 240, 15), (25, -25, 290, 25), (-55, -50, 190, -25), (80, -55, 165, 20)]
    for x, y, z, turn in blades:
        path = [(0, 0, 14), (0.15 * x, 0.4 * z, 38), (0.5 * x, 0.78 * z, 30), (0.85 * x, z, 0)]
        parts += place(leaf(Material(paint, 0.3), path), 0.35 * x, y, 175, turn=turn)
    return parts


def cactus():
    dark, pale, spine = linear("#3c7050"), linear("#6fa06c"), linear("#f3ecd0")

    def paint(x, y, z):
        ridge = cos(13 * atan2(y, x))
        return spine if ridge > 0.9 and z % 24 < 5 else mix(dark, pale, 0.5 + ridge / 2)

    def column(r, high):
        side = [(0.7 * r, 0), (r, 0.3 * high), (1.05 * r, high - 0.7 * r), (0.6 * r, high), (0, high)]
        return lathe(Material(paint, 0.2), side, lambda a, z: 1 + 0.08 * cos(13 * a))

    clay = plain("#c87850")
    side = [(92, 0), (102, 2), (106, 20), (132, 160), (133, 168), (148, 168), (149, 178), (152, 215), (152, 224)]
    parts = vessel(clay, [(110, 0), (138, 2), (150, 30)]) + place(vessel(clay, side, 14), z=8)
    parts += disc(plain("#cdbda2"), 138, 200, 212) + place(column(62, 320), -8, 25, 205)
    parts += place(column(42, 170), 62, -35, 200, tilt=15) + place(column(40, 105), -68, -50, 200, tilt=-16)
    petal = leaf(plain("#ee6f8c", glow=0.15), [(0, 0, 2), (0, 28, 15), (0, 54, 0)])
    return parts + [s for n in range(-3, 4) for s in place(petal, 4, 4 - abs(n), 520, tilt=10 + 24 * n)]


def watering_can():
    paint = plain(FOREST, 0.7)
    side = [(135, 0), (150, 2), (150, 20), (132, 255), (131, 270)]
    spout = [(-130, 50, 19), (-215, 110, 14), (-290, 300, 10), (-345, 372, 8), (-392, 366, 7)]
    grip = [(-95, 268, 9), (-85, 420, 9), (60, 470, 9), (225, 390, 9), (245, 190, 9), (140, 70, 9)]
    parts = vessel(paint, side, 7) + disc(BRASS, 153, 0, 14, 3) + tube(BRASS, spout)
    return place(parts + tube(BRASS, grip, 1.5), 75, turn=6, scale=0.96)


def shelf():
    """Arrange several products for a home page's picture."""
    return [
        *place(snake_plant(), -500, 90, scale=0.85),
        *place(teapot(), -220, -110, scale=0.6),
        *place(vase(), 50, 130, scale=0.85),
        *place(mug(SAGE), 190, -210, scale=0.36),
        *place(lamp(), 470, 60, scale=0.85),
    ]


SCENES = {
    "mug-sage": lambda: (mug(SAGE), SAND, 18, 590),
    "mug-clay": lambda: (mug(CLAY), SAND, 18, 590),
    "mug-ink": lambda: (mug(INK), SAND, 18, 590),
    "teapot": lambda: (teapot(), BLUSH, 14, 590),
    "bowl": lambda: (bowl(), MIST, 20, 590),
    "plates": lambda: (plates(), SAND, 28, 500),
    "jug": lambda: (jug(), SAND),
    "casserole-clay": lambda: (casserole("#cf5a32"), MOSS, 18, 570),
    "casserole-ink": lambda: (casserole(INK), MOSS, 18, 570),
    "mills": lambda: (mills(), MIST),
    "jars": lambda: (jars(), BLUSH, 16, 610),
    "board": lambda: (board(), MIST, 42, 470),
    "lamp": lambda: (lamp(), MIST, 4, 665),
    "vase": lambda: (vase(), SAND, 12, 700),
    "candlesticks": lambda: (candlesticks(), "#7d9486", 12, 680),
    "stool": lambda: (stool(), MOSS),
    "snake-plant": lambda: (snake_plant(), BLUSH, 12, 685),
    "cactus": lambda: (cactus(), MOSS, 12, 680),
    "watering-can": lambda: (watering_can(), SAND, 14, 625),
    "shelf": lambda: (shelf(), SAND, 12, 660, (1500, 800)),
}
