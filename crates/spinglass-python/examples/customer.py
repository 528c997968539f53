"""Orders from shop.py, with blocking calls: `python customer.py GROUP_KEY_FILE SEED`."""

import sys

import spinglass.sync as spinglass

group_key, seed = sys.argv[1:]
with spinglass.open(group_key=group_key, seeds=[seed], timeout=30) as node:
    price = node.topic("price").request("tea", timeout=30).json()
    currency = node.store.get("currency")
    print("tea costs", price, currency.text() if currency else "")
    node.topic("orders").publish(json={"tea": 2})
