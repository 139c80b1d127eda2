"""A Dockerfile is read to its end, or refused with its line."""

import pytest

from colonnade.errors import UserError
from colonnade.init.formats.dockerfile_syntax import read_stages, stage_values


@pytest.mark.parametrize(
    "step",
    [
        "RUN cat <<EOF\nfrom app import app\nEOF",
        "RUN cat << EOF\nfrom app import app\nEOF",
        "RUN <<-'END' python3 >/out\n\tenv C=3\n\tEND",
        'COPY <<one <<"two" /etc/\nFROM a\none\nFROM b\ntwo',
        "RUN echo \"a <<b\" 'c <<d' $((1 << shift)) <<<word",
        'LABEL note="see <<this" other=<<that',
    ],
)
def test_a_here_document_hides_only_its_own_lines(step):
    (stage,) = read_stages(f"FROM python\nENV A=1\n{step}\nENV B=2\n", "Dockerfile").values()
    assert stage_values(stage) == {"A": "1", "B": "2"}


def test_a_directive_changes_the_escape():
    (stage,) = read_stages("# syntax=a\n# escape=`\nFROM python\nENV A=1 `\n  B=2\n", "Dockerfile").values()
    assert stage_values(stage) == {"A": "1", "B": "2"}


@pytest.mark.parametrize(
    ("step", "problem"),
    [
        ("RUN cat <<EOF\ntext", "Dockerfile:2: the here-document does not end"),
        ("RUN apt-get install\n  git", "Dockerfile:3: expected an instruction"),
        ("{% if debug %}", "Dockerfile:2: expected an instruction"),
        ("\\", "Dockerfile:2: expected an instruction"),
    ],
)
def test_what_cannot_be_parsed_is_refused(step, problem):
    with pytest.raises(UserError, match=problem):
        read_stages(f"FROM python\n{step}\n", "Dockerfile")
