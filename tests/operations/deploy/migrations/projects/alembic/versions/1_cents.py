from alembic import op
from sqlalchemy import text

revision, down_revision = "1", None
BATCH = text("UPDATE prices SET amount = amount * 100 WHERE id BETWEEN :last - 9 AND :last")


def upgrade():
    with op.get_context().autocommit_block():
        for last in (10, 20):
            op.execute(BATCH.bindparams(last=last))
    op.execute(BATCH.bindparams(last=30))
