"""A site with public names is offered Let's Encrypt once."""

import pytest

from colonnade.cli.common.first_certificate import choose_authority
from colonnade.components.public_certificates.api import CertificateOptions
from colonnade.operations.operator import Operator
from colonnade.spec import load


def spec_with(folder, domain="shop.acme-corp.com", keys=""):
    spec = folder / "colonnade.toml"
    head = f'name = "shop"\ndomain = "{domain}"\nservers.all.a = "203.0.113.2"\n'
    spec.write_text(f'{head}[apps.web]\npath = "."\ncommand = "serve"\n{keys}\n')
    return spec


def questions(spec, environment=None, *, answer=True, may_ask=True):
    asked = []
    operator = Operator(choose=lambda question: asked.append(question) or answer)
    assert choose_authority(load(spec, environment), operator, may_ask=may_ask) == bool(asked)
    return asked


def authority(spec, environment=None):
    return load(spec, environment).site.option(CertificateOptions).authority


@pytest.mark.parametrize(("answer", "written"), [(True, "letsencrypt"), (False, "own")])
def test_either_answer_ends_the_question(tmp_path, answer, written):
    spec = spec_with(tmp_path)
    (question,) = questions(spec, answer=answer)
    assert "shop.acme-corp.com" in question and "terms" in question
    assert (authority(spec), questions(spec)) == (written, [])


def test_the_answer_for_an_environment_leaves_production_alone(tmp_path):
    spec = spec_with(tmp_path)
    spec.with_name("colonnade.staging.toml").write_text('name = "staging"\nservers.all.a = "203.0.113.9"\n')
    assert questions(spec, "staging")
    assert (authority(spec, "staging"), authority(spec)) == ("letsencrypt", "own")


@pytest.mark.parametrize(
    ("domain", "keys"),
    [
        ("shop.example.com", ""),
        ("wiki.internal", ""),
        ("shop.acme-corp.com", 'host = ["shop.acme-corp.com", "shop.home.arpa"]'),
        ("shop.acme-corp.com", 'host = "*.acme-corp.com"'),
    ],
)
def test_names_that_it_cannot_sign_keep_the_sites_own_ca(tmp_path, domain, keys):
    assert not questions(spec_with(tmp_path, domain, keys))


def test_neither_a_lab_nor_a_script_accepts_the_terms(tmp_path):
    spec = spec_with(tmp_path)
    assert (questions(spec, "lab"), questions(spec, may_ask=False), authority(spec)) == ([], [], "own")
