"""Pictures that tell where they were taken, in each way that cameras and editors write it."""

import base64
import io
import struct
import zlib

from PIL import ExifTags, Image, PngImagePlugin, TiffImagePlugin

PLACE = b"Atlantis"
"""Each location in these pictures has this word."""
LATITUDE = 1_234_567
XMP = b"""<x:xmpmeta xmlns:x="adobe:ns:meta/"><rdf:RDF xmlns:rdf="r" xmlns:exif="e" xmlns:p="p">
<rdf:Description exif:GPSLatitude = 'Atlantis' p:City="Atlantis > all" p:HDRCapacityMax="2">
<p:LocationShown><rdf:Bag><rdf:li p:a="Atlantis"/><rdf:li>Atlantis</rdf:li></rdf:Bag>
</p:LocationShown><p:ImageOrigin>stays</p:ImageOrigin><p:State>Atlantis</p:State>
</rdf:Description></rdf:RDF></x:xmpmeta>"""
VIDEO = b"\0\0\0\x10ftypmp42\0\0\0\0\0\0\0\x20moov\0\0\0\x18udta\0\0\0\x10\xa9xyzAtlantis"


def has_location(content):
    marks = (PLACE, PLACE.hex().encode(), LATITUDE.to_bytes(4), LATITUDE.to_bytes(4, "little"))
    return any(one in content for one in marks)


def exif(endian=">", orientation=6):
    found = Image.Exif()
    found.endian = endian
    found[ExifTags.Base.Make], found[ExifTags.Base.Orientation] = "Phone", orientation
    latitude = (TiffImagePlugin.IFDRational(LATITUDE, 100_003), 0.0, 0.0)
    found[ExifTags.IFD.GPSInfo] = {1: "N", 2: latitude, 28: PLACE}
    found[ExifTags.IFD.Exif] = {
        ExifTags.Base.MakerNote: b"Maker" + PLACE,
        ExifTags.Base.UserComment: b"ASCII\0\0\0Atlantis 12.34567, -65.43210",
        ExifTags.Base.ISOSpeedRatings: 100,
    }
    return found.tobytes()


def pixels():
    """Return 64 by 32 pixels, of which the upper left quarter is white."""
    image = Image.new("RGB", (64, 32))
    image.paste("white", (0, 0, 32, 16))
    return image


def saved(kind, **options):
    content = io.BytesIO()
    pixels().save(content, kind, **options)
    return content.getvalue()


def segment(marker, body):
    return struct.pack(">BBH", 0xFF, marker, len(body) + 2) + body


def jpeg(**options):
    datasets = b"\x1c\x02\x5a\0\x08Atlantis\x1c\x02\x74\0\x05stays"
    resources = b"8BIM\x04\x22\0\0\0\0\0\x08Atlantis8BIM\x04\x04\0\0\0\0\0\x17" + datasets + b"\0"
    more = (
        segment(0xED, b"Photoshop 3.0\0" + resources)
        + segment(0xE1, b"http://ns.adobe.com/xmp/extension/\0" + PLACE)
        + segment(0xEB, b"JP c2pa" + PLACE)
    )
    return saved("jpeg", exif=exif("<"), xmp=XMP, extra=more, comment=b"GPS " + PLACE, **options)


def jpeg_with_thumbnail():
    small = jpeg()
    first = struct.pack(">IHHHIHHI", 8, 1, 0x112, 3, 1, 6, 0, 26)
    second = struct.pack(">HHHIIHHIII", 2, 0x201, 4, 1, 56, 0x202, 4, 1, len(small), 0)
    return saved("jpeg", exif=b"Exif\0\0MM\0*" + first + second + small + b"lost " + PLACE)


def png():
    texts = PngImagePlugin.PngInfo()
    texts.add_text("Title", "stays")
    texts.add_text("exif:GPSAreaInformation", "Atlantis")
    texts.add_text("Raw profile type iptc", f"\niptc\n8\n{PLACE.hex()}")
    texts.add_itxt("XML:com.adobe.xmp", XMP.decode())
    texts.add(b"prIv", PLACE, after_idat=True)
    return saved("png", exif=exif(), pnginfo=texts) + PLACE


def png_with_packed_texts():
    texts = PngImagePlugin.PngInfo()
    texts.add_text("Raw profile type exif", f"\nexif\n{len(exif())}\n{exif().hex()}\n", zip=True)
    texts.add_itxt("XML:com.adobe.xmp", XMP.decode(), zip=True)
    return saved("png", pnginfo=texts)


def chunk(kind, body):
    return len(body).to_bytes(4) + kind + body + zlib.crc32(kind + body).to_bytes(4)


def box(kind, *parts):
    return (8 + sum(map(len, parts))).to_bytes(4) + kind + b"".join(parts)


def gif():
    packet = b"!\xff\x0bXMP DataXMP" + XMP + bytes([1, *range(255, -1, -1), 0])
    other = b"!\xff\x0bMGKIPTC0000\x08Atlantis\0"
    content = saved("gif", comment=b"GPS " + PLACE, save_all=True, append_images=[flipped()])
    return content[:-1] + packet + other + b";" + PLACE


def flipped():
    return pixels().transpose(Image.Transpose.FLIP_LEFT_RIGHT)


def heic():
    """Return `pixels` with `exif` and `XMP`. zmqim has no encoder for HEVC, so these are bytes."""
    return zlib.decompress(base64.b64decode(_HEIC))


def hdr_heic(*described):
    """Return `heic` with links as iOS 18 writes them. Item 9 stands for the HDR picture."""
    content = heic()
    start = content.index(b"iref") + 8
    size = int.from_bytes(content[start - 12 : start - 8]) - 12
    source = content[start + 8 : start + 10]
    targets = (described * size)[: (size - 12) // 2]  # The offsets of the items must stay.
    link = box(b"cdsc", source, struct.pack(f">{1 + len(targets)}H", len(targets), *targets))
    return content[:start] + link + content[start + size :]


def located_pictures():
    """Return the pictures by name. Each has the orientation 6, except the GIF and moving AVIF."""
    both = {"exif": exif(), "xmp": XMP}
    several = {"save_all": True, "append_images": [flipped()]}
    return {
        "jpeg": jpeg(),
        "progressive jpeg": jpeg(progressive=True),
        "jpeg with thumbnail": jpeg_with_thumbnail(),
        "jpeg with gain map": jpeg() + PLACE + jpeg(),
        "motion jpeg": jpeg() + VIDEO,
        "mpo": saved("mpo", **several, **both),
        "png": png(),
        "packed png": png_with_packed_texts(),
        "gif": gif(),
        "webp": saved("webp", **both) + PLACE,
        "moving webp": saved("webp", **several, **both),
        "avif": saved("avif", speed=10, **both),
        # Pillow's encoder crashes on a sequence with another orientation.
        "moving avif": saved("avif", speed=10, **several, exif=exif(orientation=1), xmp=XMP),
        "heic": heic(),
        "motion heic": heic() + (8 + len(VIDEO)).to_bytes(4) + b"mpvd" + VIDEO,
    }


_HEIC = """
eNplU81rE0EUf5Nt01htK1VBsZTtorRUbZp+CUsS+xGrlUZLA+LR6WbTDN2PYbPWFHqwUNp6kx48B4TiQehVPdmDF/8ALyKIiIIn
Dx56qMQ3s5s11IHZee/33vzmvd/MAkBPyV/jZZMZgMNmpZSwbUZLALFu2/QpBKOvXLS80AbODB+OjVlmuZIkNwkKEGHFJoIVhwox
idyPkN+YhUO500DIJn6WGHNK0hXRc+iYciPmlFeNFDSBRFDerDKZPhiBimjDNoFybjGD+sx1kl6xdKVqW5K3kzPfhpCTtDHucbS/
M264uK7iKTNE4VFbvb/g6M/hIUCX8hB3nJ8kp0i9LhIUeCarVKD3bWySYnBwmpBjkZq60fr857e9N68T5WEVIUV8oG8J0+M5clB5
9xQPOWO4lucYVhXRDog/Qegsq3AzrGEynAOGRXloEykqRHLG6vX6F7HiPM1ZlUkNE4kELieY5/pCzwuM240LJUDiGzGldXNLMDPP
LIWBTqNYMZCHSO7AUwIvVrOLVNx8zwDZf3C4Ufv86cfeq4UbR3v6+4P9+urKyfT+xZcYjwf3ks/DIHoJaCFdsrI4zizplpdLhLfN
oCXsIrdzObJropCFsuugBMpOf5hfBNhdl/EOnM7ulrQv4VwX+Xm6YnpTvkUdn1VgqjAzN4doA1BTI0OjY+MT16+q1ybGh8ZGR1LD
si9RV+yu1BBaw4f3AXqgTVYO8FWq0v1xG8jWi0i8cG2wp6t61ebif1HxoTkVvZrRaNFdMnW0BZzUsml8hvpibjbMQC+jeVromShY
RjMbLs9oXMu2yy05s2J4jIuXrIo0/dZCYR4ftv+oaKoZtb9RQ7/K9Rnmr2W0qOesSi1LQ/x2bnGGcmpgOE+xthFBzvV5N/hDCmX3
sRMUOE2XA8NiuI/+I9OSDTwbdZ0MgcAQW9vTyf9ouT5n02XznseWmZOt+HStIrKaQcwp+NQ3m6gbSHtA3qRCeBxKiVYkfPYvx/MV
vw==
"""
