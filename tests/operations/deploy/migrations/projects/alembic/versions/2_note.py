from alembic import op
from sqlalchemy import Column, Text

revision, down_revision = "2", "1"


def upgrade():
    op.add_column("entries", Column("note", Text))
