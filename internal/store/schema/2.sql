-- Chats of the first release have no value raft.line. They lose the values that only its
-- generations needed. With this step, upgrade.go puts their entries into line 0.
DELETE FROM value
WHERE name IN ('base', 'elector', 'raft.generation')
  AND chat NOT IN (SELECT chat FROM value WHERE name = 'raft.line');
