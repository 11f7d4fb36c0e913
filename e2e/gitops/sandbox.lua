-- Runs a health check as Argo CD does by default: with the base functions and `table`, but no other library.
-- Standard input is a chunk that returns the script and the object.
local script, obj = assert(loadstring(io.read("*a")))()
local globals = { obj = obj, table = table }
for name, value in pairs(_G) do
  if type(value) == "function" then globals[name] = value end
end
-- Without the string library, strings have no methods either.
debug.setmetatable("", nil)
local health = setfenv(assert(loadstring(script)), globals)()
io.write(health.status, "\n", health.message)
