defmodule Broadcast do
  @moduledoc """
  A node for the broadcast challenges. A timer sends each peer its unacknowledged values.
  With `--flood`, the node sends each value once, without retries.
  """
  use GenServer

  def main(args) do
    {:ok, node} = GenServer.start_link(__MODULE__, "--flood" in args)
    for line <- IO.stream(:stdio, :line), do: GenServer.call(node, JSON.decode!(line))
  end

  def init(flood), do: {:ok, %{flood: flood, me: nil, seen: MapSet.new(), unacknowledged: %{}}}

  def handle_info(:gossip, state) do
    Process.send_after(self(), :gossip, 200)
    for {peer, missing} <- state.unacknowledged, do: gossip(state, peer, missing)
    {:noreply, state}
  end

  def handle_call(%{"src" => src, "body" => body}, _from, state) do
    {reply, state} = handle(body["type"], body, src, state)

    if reply do
      send_to(state, src, Map.merge(reply, %{type: body["type"] <> "_ok", in_reply_to: body["msg_id"]}))
    end

    {:reply, :ok, state}
  end

  defp handle("init", body, _src, state) do
    peers = List.delete(body["node_ids"], body["node_id"])
    unless state.flood, do: Process.send_after(self(), :gossip, 200)
    {%{}, %{state | me: body["node_id"], unacknowledged: Map.new(peers, &{&1, MapSet.new()})}}
  end

  defp handle("broadcast", body, _src, state), do: {%{}, learn(state, [body["message"]])}
  defp handle("read", _body, _src, state), do: {%{messages: MapSet.to_list(state.seen)}, state}

  defp handle("gossip", %{"values" => values}, src, state) do
    send_to(state, src, %{type: "gossip_ok", values: values})
    {nil, learn(state, values)}
  end

  defp handle("gossip_ok", %{"values" => values}, src, state) do
    known = MapSet.new(values)
    {nil, update_in(state.unacknowledged[src], &MapSet.difference(&1, known))}
  end

  defp handle(_other, _body, _src, state), do: {%{}, state}

  defp learn(state, values) do
    fresh = MapSet.difference(MapSet.new(values), state.seen)

    unacknowledged =
      Map.new(state.unacknowledged, fn {peer, missing} ->
        if state.flood, do: gossip(state, peer, fresh)
        {peer, MapSet.union(missing, fresh)}
      end)

    %{state | seen: MapSet.union(state.seen, fresh), unacknowledged: unacknowledged}
  end

  defp gossip(state, peer, values) do
    if MapSet.size(values) > 0 do
      send_to(state, peer, %{type: "gossip", values: MapSet.to_list(values)})
    end
  end

  defp send_to(state, dest, body) do
    IO.puts(JSON.encode!(%{src: state.me, dest: dest, body: body}))
  end
end
