"""Logs its arguments with opensearch-logger."""

import logging
import os
import sys

from opensearch_logger import OpenSearchHandler

handler = OpenSearchHandler(hosts=[os.environ["NODE_URL"]])
logger = logging.getLogger("shop")
logger.addHandler(handler)
for message in sys.argv[1:]:
    logger.warning(message)
handler.close()
