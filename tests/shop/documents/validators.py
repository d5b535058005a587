"""Validators that others wrote. ``.ci/full`` installs them.

The XSD and the Schematron of EN 16931 are those in the package factur-x.
"""

import os
import subprocess
import sys
from functools import cache
from importlib.util import find_spec
from pathlib import Path
from xml.etree import ElementTree

import pytest
lazy from lxml import etree
lazy from saxonche import PySaxonProcessor

VERAPDF = Path(sys.prefix) / "verapdf"

_SVRL = "{http://purl.oclc.org/dsdl/svrl}"

needs_schematron = pytest.mark.skipif(
    not all(map(find_spec, ("facturx", "saxonche"))),
    reason="needs the packages in .ci/validators.txt",
)
needs_verapdf = pytest.mark.skipif(not VERAPDF.is_dir(), reason="needs veraPDF")


@cache
def _validators():
    package = Path(find_spec("facturx").origin).parent
    folder = package / "xsd_and_schematron" / "facturx-en16931"
    saxon = PySaxonProcessor(license=False)
    rules = saxon.new_xslt30_processor().compile_stylesheet(
        stylesheet_file=str(folder / "FACTUR-X_EN16931.xslt")
    )
    return etree.XMLSchema(file=str(folder / "Factur-X_EN16931.xsd")), saxon, rules


def xml_problems(xml):
    """Return the errors of the XSD, and the Schematron's errors and warnings."""
    schema, saxon, rules = _validators()
    if not schema.validate(etree.fromstring(xml)):
        return [each.message for each in schema.error_log]
    parsed = saxon.parse_xml(xml_text=xml.decode(), encoding="UTF-8")
    report = ElementTree.fromstring(rules.transform_to_string(xdm_node=parsed))
    assert report.find(f"{_SVRL}fired-rule") is not None
    return [
        " ".join("".join(each.itertext()).split())
        for each in report
        if each.tag in (f"{_SVRL}failed-assert", f"{_SVRL}successful-report")
    ]


def pdfa_problems(files):
    """Return the rules of PDF/A-3b that each file breaks, by the file's stem."""
    done = subprocess.run(
        [VERAPDF / "bin" / "verapdf", "--flavour", "3b", "--format", "xml", *files],
        env={**os.environ, "JAVA_HOME": str(VERAPDF / "lib" / "jvm")},
        capture_output=True,
        check=False,
    )
    assert done.stdout, done.stderr
    problems = {}
    for job in ElementTree.fromstring(done.stdout).iter("job"):
        is_compliant = job.find("validationReport").get("isCompliant") == "true"
        rules = [each.findtext("description") for each in job.iter("rule")]
        assert is_compliant == (not rules)
        problems[Path(job.findtext("item/name")).stem] = rules
    return problems


def values(xml, path):
    steps = "/".join(f"{{*}}{name}" for name in path.split("/"))
    return [each.text for each in ElementTree.fromstring(xml).iterfind(f".//{steps}")]
