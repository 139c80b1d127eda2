"""Keys in authorized_keys, as ssh-keygen reads them."""

import getpass
import subprocess

import pytest

from colonnade.onhost.lib import ssh_keys
from colonnade.spec.tables.operators import public_ssh_key


def new_key(folder, name, kind="ed25519"):
    """Return the public key's line, and its fingerprint."""
    subprocess.run(["ssh-keygen", "-q", "-t", kind, "-N", "", "-C", f"{name} at work", "-f", folder / name], check=True)
    listed = subprocess.check_output(["ssh-keygen", "-lf", folder / f"{name}.pub"], text=True)
    return (folder / f"{name}.pub").read_text().strip(), listed.split()[1]


@pytest.mark.parametrize("kind", ["ed25519", "ecdsa", "rsa"])
def test_a_key_has_the_fingerprint_that_sshd_logs(kind, tmp_path):
    line, fingerprint = new_key(tmp_path, "anna", kind)
    for written in (line, f"  {line}\r", f'no-pty,command="echo \\"no ssh-key\\"" {line}'):
        assert ssh_keys.parse_keys(f"\n{written}\nssh-rsa AAAAB\n") == {fingerprint: "anna at work"}
    assert ssh_keys.parse_keys(f"# {line}") == {}
    assert public_ssh_key(line) == " ".join(line.split()[:2])
    assert public_ssh_key(line[:48]) is None and public_ssh_key((tmp_path / "anna").read_text()) is None


def test_only_the_lines_of_the_key_are_removed(tmp_path, monkeypatch):
    (anna, fingerprint), (ben, _) = new_key(tmp_path, "anna"), new_key(tmp_path, "ben")
    file, link, user = tmp_path / "keys", tmp_path / "authorized_keys", getpass.getuser()
    others = b"# caf\xe9\r\n" + f"{ben}\n".encode()
    file.write_bytes(f"{anna}\n".encode() + others + f"restrict {anna}".encode())
    file.chmod(0o600)
    link.symlink_to(file)
    monkeypatch.setattr(ssh_keys, "_files", lambda _: [(str(link), user), (str(tmp_path / "none"), user)])
    assert ssh_keys.remove_key(fingerprint, user) == [str(link)]
    assert (file.read_bytes(), file.stat().st_mode & 0o777, link.is_symlink()) == (others, 0o600, True)
    assert ssh_keys.remove_key(fingerprint, user) == []
