CREATE TABLE elements (key text, element integer, PRIMARY KEY (key, element));
CREATE TABLE orders (id integer PRIMARY KEY, shipped boolean NOT NULL DEFAULT false);
